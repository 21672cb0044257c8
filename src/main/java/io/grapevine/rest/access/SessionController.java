package io.grapevine.rest.access;

import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ValidationError;
import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.security.authentication.AuthenticationManager;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.oauth2.core.OAuth2AuthenticationException;
import org.springframework.security.oauth2.server.resource.authentication.BearerTokenAuthenticationToken;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Stores a browser's key in a cookie. The peer itself stores no session. */
@RestController
@RequestMapping(path = "/api/v1/session", produces = MediaType.APPLICATION_JSON_VALUE)
final class SessionController {
  /** Browsers refuse cookies of more than 4 KiB. */
  private static final int KEY_LENGTH_MAX = 4000;

  private final Access access;
  private final AuthenticationManager keyCheck;

  SessionController(Access access, AuthenticationManager keyCheck) {
    this.access = access;
    this.keyCheck = keyCheck;
  }

  @GetMapping
  Session find(Authentication client) {
    return Session.of(client);
  }

  @PostMapping(consumes = MediaType.APPLICATION_JSON_VALUE)
  ResponseEntity<Session> open(@RequestBody Credentials credentials, HttpServletRequest request) {
    if (access.isOpen()) {
      return ResponseEntity.ok(Session.of(Access.everyone()));
    }
    String key = credentials.key();
    if (key == null || key.isBlank() || key.length() > KEY_LENGTH_MAX) {
      throw ProblemException.invalidRequest(
          ValidationError.at(
              "/key", "must be a text of 1 to %d characters".formatted(KEY_LENGTH_MAX)));
    }
    try {
      Authentication client = keyCheck.authenticate(new BearerTokenAuthenticationToken(key));
      return ResponseEntity.ok()
          .header(HttpHeaders.SET_COOKIE, KeyCookie.with(key, request).toString())
          .body(Session.of(client));
    } catch (OAuth2AuthenticationException unknown) {
      throw AccessProblems.refused(String.valueOf(unknown.getError().getDescription()));
    }
  }

  @DeleteMapping
  ResponseEntity<Void> close(HttpServletRequest request) {
    return ResponseEntity.noContent()
        .header(HttpHeaders.SET_COOKIE, KeyCookie.expired(request).toString())
        .build();
  }

  record Credentials(@Nullable String key) {

    @Override
    public String toString() {
      return "a key";
    }
  }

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
