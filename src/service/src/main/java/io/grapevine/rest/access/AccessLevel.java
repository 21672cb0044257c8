package io.grapevine.rest.access;

import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.SimpleGrantedAuthority;

/**
 * A client's permission level, called a "right" in the settings. Each level includes the lower
 * ones.
 */
public enum AccessLevel {
  /** May read metrics and health details. */
  METRICS,
  /**
   * May read machines, work types, queues and outcomes, and the jobs that the client submitted
   * while it had a higher right.
   */
  READ,
  /** May submit jobs and batches, and cancel its own. */
  SUBMIT,
  /** May access the jobs of all clients, reconfigure this peer, and read its secrets. */
  ADMIN;

  /**
   * Returns the highest right among a token's scopes, together with the rights that it includes.
   * Scopes may have Spring's {@code SCOPE_} prefix.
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

  /** The name of this right in settings, token scopes and API responses. */
  public String authority() {
    return name().toLowerCase(Locale.ROOT);
  }
}
