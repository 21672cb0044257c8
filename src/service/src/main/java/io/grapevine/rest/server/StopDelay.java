package io.grapevine.rest.server;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;
import org.springframework.http.HttpHeaders;
import org.springframework.security.web.util.OnCommittedResponseWrapper;

/**
 * Delays shutdown, so that clients can move to other peers first.
 *
 * <p>A load balancer needs a few seconds to route new connections elsewhere, and it never moves a
 * keep-alive connection. So a stopping peer keeps serving for {@code grapevine.rest.stop-delay},
 * and adds {@code Connection: close} to every response from then on. The delay starts on {@code
 * ContextClosedEvent}, which Spring publishes after the readiness probe has been switched off and
 * before any bean stops.
 *
 * <p>A keep-alive connection that is idle for the whole delay stays open until its next response,
 * or until the web server stops.
 */
final class StopDelay implements Filter, ApplicationListener<ContextClosedEvent>, Ordered {
  private static final Logger LOG = LoggerFactory.getLogger(StopDelay.class);

  private final ApplicationContext context;
  private final Duration delay;
  private volatile boolean stopping;

  StopDelay(ApplicationContext context, Duration delay) {
    this.context = context;
    this.delay = delay;
  }

  @Override
  public void onApplicationEvent(ContextClosedEvent event) {
    // The management port has a context of its own, whose events arrive here too.
    if (delay.isPositive() && event.getApplicationContext().equals(context)) {
      LOG.info(
          "Delaying shutdown by {} ms, so that clients can move to other peers", delay.toMillis());
      stopping = true;
      try {
        Thread.sleep(delay);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * Adds {@code Connection: close} just before the response is committed, since shutdown may start
   * while a request is waiting for its job.
   */
  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    if (!delay.isPositive() || !(response instanceof HttpServletResponse http)) {
      chain.doFilter(request, response);
      return;
    }
    chain.doFilter(
        request,
        new OnCommittedResponseWrapper(http) {
          @Override
          protected void onResponseCommitted() {
            closeIfStopping(http);
          }
        });
    closeIfStopping(http);
  }

  private void closeIfStopping(HttpServletResponse response) {
    if (stopping && !response.isCommitted()) {
      response.setHeader(HttpHeaders.CONNECTION, "close");
    }
  }

  /**
   * Runs before the filters that may reject a request, so that their responses close the connection
   * too.
   */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE + 1;
  }
}
