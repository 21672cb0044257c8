package io.grapevine.rest.access;

import java.util.List;
import org.springframework.http.MediaType;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Shows a client its name and its rights. The peer stores no session. */
@RestController
final class SessionController {

  @GetMapping(path = "/api/v1/session", produces = MediaType.APPLICATION_JSON_VALUE)
  Session find(Authentication client) {
    return Session.of(client);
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
