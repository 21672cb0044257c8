package io.grapevine.rest.access;

import jakarta.annotation.security.PermitAll;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.http.server.PathContainer;
import org.springframework.http.server.RequestPath;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.RequestMethod;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.mvc.method.RequestMappingInfo;
import org.springframework.web.util.pattern.PathPattern;
import org.springframework.web.util.pattern.PathPatternParser;

/**
 * Finds the right that an HTTP call needs. Controller methods declare it with {@link Requires}.
 * Actuator, Swagger UI and static files are listed here, and any other call needs {@link
 * AccessLevel#ADMIN}.
 *
 * <p>The security filters run before Spring MVC selects a handler method, and that selection also
 * depends on media types. So if several methods match a path, the strictest declaration applies.
 */
public final class AccessRules implements SmartInitializingSingleton {
  /**
   * Paths that need no key: static content that is the same on every peer, and the Kubernetes
   * probes.
   */
  private static final List<PathPattern> PUBLIC =
      patterns(
          "/",
          "/index.html",
          "/page/**",
          "/swagger-ui.html",
          "/swagger-ui/*",
          "/v3/api-docs/swagger-config",
          "/actuator/health/{probe:liveness|readiness}");

  /**
   * The harmless Actuator endpoints. Others, such as those for settings and heap dumps, could
   * reveal keys.
   */
  private static final List<PathPattern> MONITORING =
      patterns("/actuator", "/actuator/{endpoint:health|info|metrics|prometheus|sbom}/**");

  private final Supplier<Map<RequestMappingInfo, HandlerMethod>> handlers;
  private volatile List<Route> routes = List.of();

  /**
   * One path of a controller method.
   *
   * @param methods the HTTP methods of the route, or empty for all
   * @param right the access level that the call requires, or null if it needs no key
   */
  private record Route(PathPattern path, Set<RequestMethod> methods, @Nullable AccessLevel right) {}

  AccessRules(Supplier<Map<RequestMappingInfo, HandlerMethod>> handlers) {
    this.handlers = handlers;
  }

  /** Collects the access annotations, and fails startup if a Grapevine handler method has none. */
  @Override
  public void afterSingletonsInstantiated() {
    routes =
        handlers.get().entrySet().stream()
            .flatMap(it -> routesOf(it.getKey(), it.getValue()))
            .toList();
  }

  private static Stream<Route> routesOf(RequestMappingInfo mapping, HandlerMethod handler) {
    Requires requires = handler.getMethodAnnotation(Requires.class);
    if (requires == null && !handler.hasMethodAnnotation(PermitAll.class)) {
      Assert.state(
          !handler.getBeanType().getName().startsWith("io.grapevine."),
          () -> handler + " has no access annotation. Add @Requires or @PermitAll.");
      return Stream.empty();
    }

    Set<RequestMethod> methods = mapping.getMethodsCondition().getMethods();
    AccessLevel right = requires == null ? null : requires.value();
    return mapping.getPatternValues().stream()
        .map(PathPatternParser.defaultInstance::parse)
        .map(path -> new Route(path, methods, right));
  }

  /** Returns the right that a request needs, or null if it needs no key. */
  public @Nullable AccessLevel neededFor(HttpServletRequest request) {
    PathContainer path = pathOf(request);
    List<Route> matching = matching(request, path);
    if (!matching.isEmpty()) {
      return strictest(matching);
    }
    if (methodOf(request) != RequestMethod.GET) {
      return AccessLevel.ADMIN;
    }
    if (PUBLIC.stream().anyMatch(it -> it.matches(path))) {
      return null;
    }
    if (MONITORING.stream().anyMatch(it -> it.matches(path))) {
      return AccessLevel.METRICS;
    }
    // The path does not support this HTTP method. Admit a client that may call the supported
    // methods, so that it gets a 405 that lists them.
    return Objects.requireNonNullElse(
        strictest(routes.stream().filter(it -> it.path().matches(path)).toList()),
        AccessLevel.ADMIN);
  }

  private static @Nullable AccessLevel strictest(List<Route> routes) {
    return routes.stream()
        .flatMap(it -> Stream.ofNullable(it.right()))
        .max(Comparator.naturalOrder())
        .orElse(null);
  }

  /** Whether a controller has declared this method and path. */
  boolean isDeclared(HttpServletRequest request) {
    return !matching(request, pathOf(request)).isEmpty();
  }

  private List<Route> matching(HttpServletRequest request, PathContainer path) {
    RequestMethod method = methodOf(request);
    return routes.stream()
        .filter(
            it ->
                (it.methods().isEmpty() || it.methods().contains(method))
                    && it.path().matches(path))
        .toList();
  }

  /**
   * Treats HEAD and OPTIONS as GET, since Spring handles them itself and they reveal no more than
   * GET.
   */
  private static @Nullable RequestMethod methodOf(HttpServletRequest request) {
    RequestMethod method = RequestMethod.resolve(request.getMethod());
    return method == RequestMethod.HEAD || method == RequestMethod.OPTIONS
        ? RequestMethod.GET
        : method;
  }

  /** Parses the path as Spring MVC does, so that URL encoding cannot bypass an access rule. */
  private static PathContainer pathOf(HttpServletRequest request) {
    return RequestPath.parse(request.getRequestURI(), request.getContextPath())
        .pathWithinApplication();
  }

  private static List<PathPattern> patterns(String... paths) {
    return Stream.of(paths).map(PathPatternParser.defaultInstance::parse).toList();
  }
}
