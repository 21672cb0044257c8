package io.grapevine.rest.access;

import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.SimpleGrantedAuthority;

/** What a client may do, which settings call its right. Each level includes those before it. */
public enum AccessLevel {
  /** See meters and the details of health. */
  METRICS,
  /** See machines, work types, outcomes, and the jobs that name the client. */
  READ,
  /** Submit jobs and batches, and cancel the client's own. */
  SUBMIT,
  /** Use the jobs of all clients, change this peer, and see its secrets. */
  ADMIN;

  /**
   * Maps the scopes of a token, with or without Spring's {@code SCOPE_} prefix, to the highest
   * right among them and all that it includes.
   */
  static List<GrantedAuthority> among(Collection<? extends GrantedAuthority> scopes) {
    return Arrays.stream(values())
        .filter(
            right ->
                scopes.stream()
                    .map(scope -> String.valueOf(scope.getAuthority()).replaceFirst("^SCOPE_", ""))
                    .anyMatch(right.authority()::equals))
        .reduce((_, greatest) -> greatest)
        .map(AccessLevel::authorities)
        .orElse(List.of());
  }

  /** This right and those that it includes. */
  List<GrantedAuthority> authorities() {
    return EnumSet.range(METRICS, this).stream()
        .<GrantedAuthority>map(right -> new SimpleGrantedAuthority(right.authority()))
        .toList();
  }

  /** Whether a client has this right. */
  public boolean isGrantedTo(Authentication client) {
    return client.getAuthorities().stream().anyMatch(one -> authority().equals(one.getAuthority()));
  }

  /** The name in settings, scopes and answers. */
  public String authority() {
    return name().toLowerCase(Locale.ROOT);
  }
}
