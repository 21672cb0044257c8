package io.grapevine.rest.problem;

import jakarta.servlet.RequestDispatcher;
import jakarta.servlet.ServletContext;
import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.web.servlet.ServletContextInitializer;
import org.springframework.stereotype.Component;

/**
 * Finds the {@link CompatibleApi} of a request. The beans are kept in the servlet context, because
 * Tomcat's error valve and the filters before Spring MVC need them too.
 */
@Component
public final class CompatibleApis implements ServletContextInitializer {
  private static final String ATTRIBUTE = CompatibleApis.class.getName();

  private final List<CompatibleApi> apis;

  CompatibleApis(ObjectProvider<CompatibleApi> apis) {
    this.apis = apis.orderedStream().toList();
  }

  @Override
  public void onStartup(ServletContext context) {
    context.setAttribute(ATTRIBUTE, this);
  }

  /** Whether a request is a {@linkplain CompatibleApi#isDropInCall drop-in call}. */
  public static boolean isDropInCall(HttpServletRequest request) {
    return of(request).filter(api -> api.isDropInCall(request.getServletPath())).isPresent();
  }

  /** The API of a request, also when the container dispatches its error; empty for our own. */
  public static Optional<CompatibleApi> of(HttpServletRequest request) {
    return of(request, request.getServletContext());
  }

  /**
   * Finds the API in the given context, for requests that Tomcat rejected before mapping them to
   * one.
   */
  static Optional<CompatibleApi> of(HttpServletRequest request, ServletContext context) {
    String path = path(request);
    return context.getAttribute(ATTRIBUTE) instanceof CompatibleApis known
        ? known.apis.stream().filter(api -> api.owns(path)).findFirst()
        : Optional.empty();
  }

  private static String path(HttpServletRequest request) {
    Object failed = request.getAttribute(RequestDispatcher.ERROR_REQUEST_URI);
    String decoded = request.getServletPath();
    if (failed == null && decoded != null && !decoded.isEmpty()) {
      // Prefer the decoded path, since percent-encoding could make the raw URI look like another
      // API.
      return decoded;
    }
    String path = String.valueOf(failed == null ? request.getRequestURI() : failed);
    String context = request.getContextPath();
    return path.startsWith(context) ? path.substring(context.length()) : path;
  }
}
