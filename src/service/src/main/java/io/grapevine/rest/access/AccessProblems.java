package io.grapevine.rest.access;

import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ProblemWriter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Objects;
import org.springframework.http.HttpHeaders;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.authentication.AuthenticationServiceException;
import org.springframework.security.authentication.CredentialsExpiredException;
import org.springframework.security.core.AuthenticationException;
import org.springframework.security.oauth2.core.OAuth2AuthenticationException;
import org.springframework.security.web.AuthenticationEntryPoint;
import org.springframework.security.web.access.AccessDeniedHandler;

/**
 * Writes the error response for a request with a missing key, an invalid key or insufficient
 * rights.
 */
final class AccessProblems implements AuthenticationEntryPoint, AccessDeniedHandler {
  private final AccessRules rules;

  AccessProblems(AccessRules rules) {
    this.rules = rules;
  }

  @Override
  public void commence(
      HttpServletRequest request, HttpServletResponse response, AuthenticationException cause)
      throws IOException {
    if (cause instanceof CredentialsExpiredException
        || cause instanceof OAuth2AuthenticationException) {
      response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Bearer error=\"invalid_token\"");
    }
    ProblemException problem =
        switch (cause) {
          case AuthenticationServiceException _ ->
              ProblemException.temporary(
                  ProblemType.ISSUER_UNREACHABLE,
                  "The token cannot be verified, because its issuer cannot be reached. Retry"
                      + " later.");
          case CredentialsExpiredException _ ->
              ProblemException.of(ProblemType.UNAUTHENTICATED, String.valueOf(cause.getMessage()));
          case OAuth2AuthenticationException token ->
              ProblemException.of(
                  ProblemType.UNAUTHENTICATED,
                  "The key was rejected: %s.%s"
                      .formatted(token.getError().getDescription(), advice(token)));
          default ->
              ProblemException.of(
                  ProblemType.UNAUTHENTICATED,
                  "This call needs a key. Send the header Authorization: Bearer KEY. The peer's"
                      + " owner can find a key in data/access.key.");
        };
    ProblemWriter.write(request, response, problem);
  }

  private static String advice(OAuth2AuthenticationException refused) {
    // A cause means that an OIDC token failed validation, which the error description already
    // explains.
    if (refused.getCause() != null) {
      return "";
    }
    return " Each peer has its own keys, such as the one in its data/access.key.";
  }

  @Override
  public void handle(
      HttpServletRequest request, HttpServletResponse response, AccessDeniedException cause)
      throws IOException {
    AccessLevel missing = Objects.requireNonNullElse(rules.neededFor(request), AccessLevel.ADMIN);
    String advice =
        rules.isDeclared(request) || missing != AccessLevel.ADMIN
            ? "Use another key, or grant the right to this one."
            : "The API has no such endpoint, so check the method and the path.";
    ProblemWriter.write(
        request,
        response,
        ProblemException.of(
            ProblemType.RIGHT_MISSING,
            "This call needs the %s right, which '%s' does not have. %s"
                .formatted(missing.authority(), request.getRemoteUser(), advice)));
  }
}
