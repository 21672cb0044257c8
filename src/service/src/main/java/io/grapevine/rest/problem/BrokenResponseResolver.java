package io.grapevine.rest.problem;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.util.DisconnectedClientHelper;

/**
 * Propagates an exception to the servlet container if the response is already committed. The
 * container then closes the connection, so that the client can tell that the response is truncated.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE)
final class BrokenResponseResolver implements HandlerExceptionResolver {

  @Override
  public @Nullable ModelAndView resolveException(
      HttpServletRequest request,
      HttpServletResponse response,
      @Nullable Object handler,
      Exception cause) {
    if (response.isCommitted() && !DisconnectedClientHelper.isClientDisconnectedException(cause)) {
      throw new BrokenResponseException(cause);
    }
    return null;
  }

  /** A wrapper without a stack trace. The container logs the stack trace of the cause. */
  private static final class BrokenResponseException extends RuntimeException {
    BrokenResponseException(Exception cause) {
      super("a response ended early", cause, false, false);
    }
  }
}
