package io.grapevine.rest.access;

import io.grapevine.rest.problem.Api;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.SimpleGrantedAuthority;

/** The rights of clients. Each includes those before it. */
public enum Right {
  /** See meters and the details of health. */
  METRICS,
  /** See machines, work types, outcomes, and the jobs that name the client. */
  READ,
  /** Submit jobs, batches and crawls, cancel the client's own, and use language models. */
  SUBMIT,

  /** Run commands on the machines that lend to this one. */
  RUN,
  /** Use the jobs of all clients, change this peer, and see its secrets. */
  ADMIN;

  private static final Pattern SUBMISSION =
      Pattern.compile("/api/v1/(jobs(/live)?|(jobs|batches|crawls)(/[^/]+/cancel)?)");

  private static final Pattern HAND_OVER = Pattern.compile("/api/v1/jobs/[^/]+/requester/[^/]+");

  /** A client that can make a tree can name any block of this peer in it. */
  private static final Pattern FOR_COMMANDS =
      Pattern.compile("/api/v1/((blocks|trees)(/.*)?|jobs/[^/]+/stdin)");

  /** Actuator's endpoints without those that show settings or memory, which have keys. */
  private static final Pattern OBSERVATION =
      Pattern.compile("/actuator(/(health|info|metrics|prometheus|sbom)(/.*)?)?");

  private static final Pattern FILE = Pattern.compile("(/[A-Za-z0-9_-]+)+(\\.[A-Za-z0-9_-]+)+");
  private static final Pattern SWAGGER_UI =
      Pattern.compile("/swagger-ui(\\.html|/[\\w.-]+)|/v3/api-docs(\\.yaml|/swagger-config)?");
  private static final List<String> PROBES =
      List.of("/actuator/health/liveness", "/actuator/health/readiness");

  /**
   * The right that a call needs.
   *
   * @return null if every client may make the call
   */
  static @Nullable Right neededFor(HttpServletRequest request) {
    String path = request.getServletPath();
    return isReading(request.getMethod()) && (PROBES.contains(path) || isPage(path))
        ? null
        : neededFor(request.getMethod(), path);
  }

  /**
   * The right that a call of the contract needs.
   *
   * @param path below the context path, decoded or as a template
   * @return null if every client may make the call
   */
  public static @Nullable Right neededFor(String method, String path) {
    if (path.startsWith("/actuator")) {
      return isReading(method) && OBSERVATION.matcher(path).matches() ? METRICS : ADMIN;
    }
    if (isReading(method)) {
      return path.equals("/api/v1/lending") ? ADMIN : READ;
    }
    if (method.equals("POST") && FOR_COMMANDS.matcher(path).matches()) {
      return RUN;
    }
    boolean isSubmission =
        (method.equals("POST") && SUBMISSION.matcher(path).matches())
            || (method.equals("PUT") && HAND_OVER.matcher(path).matches());
    return isSubmission || Api.ofPath(path) != Api.GRAPEVINE ? SUBMIT : ADMIN;
  }

  /** The page, the Python package and the contract are the same at every peer, so need no key. */
  private static boolean isPage(String path) {
    return path.equals("/")
        || path.equals("/python.zip")
        || SWAGGER_UI.matcher(path).matches()
        || (FILE.matcher(path).matches() && Right.class.getResource("/static" + path) != null);
  }

  private static boolean isReading(String method) {
    return method.equals("GET") || method.equals("HEAD") || method.equals("OPTIONS");
  }

  /** The rights among the scopes of a token, or the authorities that Spring makes of them. */
  static List<GrantedAuthority> among(Collection<? extends GrantedAuthority> scopes) {
    return Arrays.stream(values())
        .filter(
            right ->
                scopes.stream()
                    .map(scope -> String.valueOf(scope.getAuthority()).replaceFirst("^SCOPE_", ""))
                    .anyMatch(right.authority()::equals))
        .reduce((_, greatest) -> greatest)
        .map(Right::authorities)
        .orElse(List.of());
  }

  /** This right and those that it includes. */
  List<GrantedAuthority> authorities() {
    return EnumSet.range(METRICS, this).stream()
        .<GrantedAuthority>map(right -> new SimpleGrantedAuthority(right.authority()))
        .toList();
  }

  /** Whether a client has this right. */
  public boolean isHeldBy(Authentication client) {
    return client.getAuthorities().stream().anyMatch(one -> authority().equals(one.getAuthority()));
  }

  /** The name in settings, scopes and answers. */
  public String authority() {
    return name().toLowerCase(Locale.ROOT);
  }
}
