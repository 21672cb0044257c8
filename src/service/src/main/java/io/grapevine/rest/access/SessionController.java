package io.grapevine.rest.access;

import io.grapevine.rest.access.KeyAuthentication.Evidence;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.annotation.security.PermitAll;
import java.util.List;
import java.util.Optional;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.util.StringUtils;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Reports a client's name and rights, and logs browsers in and out with {@link Tokens}. */
@RestController
final class SessionController {
  static final String LINKS = "/api/v1/session/links";
  static final String TOKENS = "/api/v1/session/tokens";

  private final Access access;
  private final Tokens tokens;

  private final boolean isDashboard;

  SessionController(Access access, Tokens tokens, Optional<DashboardMode> dashboardMode) {
    this.access = access;
    this.tokens = tokens;
    this.isDashboard = dashboardMode.isPresent();
  }

  /** Tells the web UI which instructions to show for logging in and for adding a machine. */
  @GetMapping(path = "/page/dashboard.json", produces = MediaType.APPLICATION_JSON_VALUE)
  @PermitAll
  boolean isDashboard() {
    return isDashboard;
  }

  @GetMapping(path = "/api/v1/session", produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.READ)
  Session find(Authentication client) {
    return Session.of(client);
  }

  @PostMapping(path = LINKS, produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.READ)
  LoginLink link(Authentication client) {
    if (client instanceof KeyAuthentication holder) {
      return new LoginLink(tokens.link(holder));
    }
    if (access.isOpen()) {
      return new LoginLink("");
    }
    throw ProblemException.of(
        ProblemType.INVALID_REQUEST,
        "Login links can only be created with an API key. Paste your OIDC token into the web UI"
            + " instead.");
  }

  @PostMapping(path = TOKENS, produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.READ)
  LoginToken logIn(
      Authentication client,
      @RequestHeader(name = "Authorization", defaultValue = "") String authorization) {
    // If the client already has a token, return it unchanged. Exchanging it for a new one would
    // extend its lifetime.
    if (!(client instanceof KeyAuthentication holder) || holder.evidence == Evidence.TOKEN) {
      return new LoginToken(access.isOpen() ? "" : bearer(authorization));
    }
    if (holder.evidence == Evidence.KEY
        && holder.key.right() == AccessLevel.ADMIN
        && !isDashboard) {
      throw ProblemException.of(
          ProblemType.INVALID_REQUEST,
          "An admin key cannot be used to log in from a browser. Get a login link instead:"
              + " grapevine open");
    }
    return new LoginToken(tokens.token(holder));
  }

  @DeleteMapping(TOKENS)
  @Requires(AccessLevel.READ)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void logOut(Authentication client) {
    if (client instanceof KeyAuthentication holder) {
      tokens.logOut(holder);
    }
  }

  private static String bearer(String authorization) {
    return StringUtils.startsWithIgnoreCase(authorization, "Bearer ")
        ? authorization.substring("Bearer ".length()).strip()
        : "";
  }

  record LoginLink(String fragment) {}

  record LoginToken(String token) {}

  record Session(String name, List<String> rights) {
    static Session of(Authentication client) {
      return new Session(
          client.getName(),
          client.getAuthorities().stream()
              .map(GrantedAuthority::getAuthority)
              .map(String::valueOf)
              .toList());
    }
  }
}
