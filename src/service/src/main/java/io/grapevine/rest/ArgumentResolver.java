package io.grapevine.rest;

import static java.util.Objects.requireNonNull;

import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.web.bind.support.WebDataBinderFactory;
import org.springframework.web.context.request.NativeWebRequest;
import org.springframework.web.method.support.HandlerMethodArgumentResolver;
import org.springframework.web.method.support.ModelAndViewContainer;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Resolves controller method arguments of a given type. Declare it as a bean to register it. */
public record ArgumentResolver<T>(Class<T> type, Reader<T> reader)
    implements HandlerMethodArgumentResolver, WebMvcConfigurer {
  /** Reads the argument from a request. */
  @FunctionalInterface
  public interface Reader<T> {
    T read(HttpServletRequest request) throws IOException;
  }

  @Override
  public void addArgumentResolvers(List<HandlerMethodArgumentResolver> resolvers) {
    resolvers.add(this);
  }

  @Override
  public boolean supportsParameter(MethodParameter parameter) {
    return parameter.getParameterType() == type;
  }

  @Override
  public T resolveArgument(
      MethodParameter parameter,
      @Nullable ModelAndViewContainer model,
      NativeWebRequest exchange,
      @Nullable WebDataBinderFactory binders)
      throws IOException {
    return reader.read(requireNonNull(exchange.getNativeRequest(HttpServletRequest.class)));
  }
}
