package io.grapevine.rest;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.Set;
import org.springframework.stereotype.Component;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/**
 * Rejects unknown query parameters. Otherwise a list request would ignore a misspelt filter and
 * return everything, and a submission would ignore options that belong in its body. Endpoints that
 * the contract does not define are not checked.
 */
@Component
final class UnknownParameters implements HandlerInterceptor, WebMvcConfigurer {

  @Override
  public void addInterceptors(InterceptorRegistry registry) {
    registry.addInterceptor(this);
  }

  @Override
  public boolean preHandle(
      HttpServletRequest request, HttpServletResponse response, Object handler) {
    if (request.getQueryString() != null
        && request.getAttribute(HandlerMapping.BEST_MATCHING_PATTERN_ATTRIBUTE)
            instanceof String path) {
      Contract.queryParameters(request.getMethod(), path)
          .ifPresent(known -> check(request.getParameterMap().keySet(), known));
    }
    return true;
  }

  private static void check(Set<String> names, Set<String> known) {
    for (String name : names) {
      if (!known.contains(name)) {
        throw Parameters.invalidParameter(
            name,
            "is not a parameter of this call"
                + (known.isEmpty()
                    ? ", which has none"
                    : "; valid parameters are " + String.join(", ", known)));
      }
    }
  }
}
