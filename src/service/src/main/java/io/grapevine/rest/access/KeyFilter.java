package io.grapevine.rest.access;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ProblemWriter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.AuthenticationManager;
import org.springframework.security.authentication.CredentialsExpiredException;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.AuthenticationException;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.oauth2.server.resource.authentication.BearerTokenAuthenticationToken;
import org.springframework.security.oauth2.server.resource.web.BearerTokenResolver;
import org.springframework.security.oauth2.server.resource.web.DefaultBearerTokenResolver;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Authenticates a request. Keys are accepted only in headers, because a browser would send a cookie
 * to every port of the host, including other users' servers.
 */
final class KeyFilter extends OncePerRequestFilter {

  private final BearerTokenResolver header = new DefaultBearerTokenResolver();
  private final Access access;
  private final AuthenticationManager keyCheck;
  private final Tokens tokens;
  private final GuessLimit guesses;
  private final AccessProblems problems;

  KeyFilter(
      Access access,
      AuthenticationManager keyCheck,
      Tokens tokens,
      GuessLimit guesses,
      AccessProblems problems) {
    this.access = access;
    this.keyCheck = keyCheck;
    this.tokens = tokens;
    this.guesses = guesses;
    this.problems = problems;
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {

    String key = null;
    Authentication client;
    try {
      key = access.isOpen() ? null : header.resolve(request);
      client = key == null ? withoutKey() : byKey(key, request);
    } catch (StoreAccessException unavailable) {
      String detail = unavailable.fault().sentence() + " Retry later, or use a key.";
      ProblemWriter.write(
          request, response, ProblemException.temporary(ProblemType.STORAGE_UNAVAILABLE, detail));
      return;
    } catch (AuthenticationException refused) {
      refuse(key, refused, request, response);
      return;
    }
    if (key != null && isGuessable(key, client)) {
      if (!awaitPermit(key, request, response)) {
        return;
      }
      guesses.accept(request.getRemoteAddr(), Tokens.digest(key));
    }
    if (client != null) {
      request.setAttribute(Access.CLIENT, client.getName());
      SecurityContextHolder.setContext(new SecurityContextImpl(client));
    }
    chain.doFilter(request, response);
  }

  private @Nullable Authentication withoutKey() {
    return access.isOpen() ? Access.everyone() : null;
  }

  private Authentication byKey(String key, HttpServletRequest request) {
    if (!Tokens.isToken(key)) {
      return keyCheck.authenticate(new BearerTokenAuthenticationToken(key));
    }
    boolean isLogin =
        request.getMethod().equals("POST")
            && request.getServletPath().equals(SessionController.TOKENS);
    if (Tokens.isLink(key) && !isLogin) {
      throw new CredentialsExpiredException(
          "A link's code can only be used to log in. Open the link in a browser.");
    }
    return tokens
        .redeem(key)
        .orElseThrow(
            () ->
                new CredentialsExpiredException(
                    Tokens.isLink(key)
                        ? "This link has already been used or has expired. Get a new one with:"
                            + " grapevine open"
                        : "This token has expired or was revoked. Log in again."));
  }

  /**
   * Whether this is an API key that is shorter than a generated one, and so needs brute-force
   * protection.
   */
  private static boolean isGuessable(String key, @Nullable Authentication client) {
    return client instanceof KeyAuthentication && key.length() < Access.LENGTH;
  }

  /**
   * @param key the key that the client presented, or null if the header is malformed
   */
  private void refuse(
      @Nullable String key,
      AuthenticationException cause,
      HttpServletRequest request,
      HttpServletResponse response)
      throws IOException {
    if (key != null
        && !(cause instanceof CredentialsExpiredException)
        && !awaitPermit(key, request, response)) {
      return;
    }
    problems.commence(request, response, cause);
  }

  /**
   * Waits as long as the {@link GuessLimit} requires. If that is too long, responds with 503 and
   * returns false.
   */
  private boolean awaitPermit(String key, HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    Optional<Duration> wait = guesses.reserve(request.getRemoteAddr(), Tokens.digest(key));
    try {
      if (wait.isPresent()) {
        if (wait.get().isPositive()) {
          Thread.sleep(wait.get());
        }
        return true;
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
    ProblemWriter.write(
        request,
        response,
        ProblemException.temporary(
            ProblemType.OVERLOADED,
            "Too many invalid keys were sent from your address. Retry later."));
    return false;
  }
}
