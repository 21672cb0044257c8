package io.grapevine.rest.server;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.tomcat.TomcatWebServer;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;

/**
 * Moves clients to other peers before this one refuses jobs. A load balancer needs some seconds to
 * send new connections elsewhere, and it does not move those that clients keep. Spring calls this
 * when readiness is off already, and before anything stops.
 */
final class StopDelay implements ApplicationListener<ContextClosedEvent> {
  private static final Logger LOG = LoggerFactory.getLogger(StopDelay.class);

  private final ApplicationContext context;
  private final Duration delay;

  StopDelay(ApplicationContext context, Duration delay) {
    this.context = context;
    this.delay = delay;
  }

  @Override
  public void onApplicationEvent(ContextClosedEvent event) {
    // The management port has a context of its own, whose events arrive here too.
    if (delay.isPositive()
        && event.getApplicationContext().equals(context)
        && context instanceof WebServerApplicationContext web
        && web.getWebServer() instanceof TomcatWebServer server
        && server.getTomcat().getConnector().getProtocolHandler()
            instanceof LenientHttpProtocol http) {
      LOG.info(
          "The peer serves for {} ms more, while its clients move to others", delay.toMillis());
      http.stopKeepingConnections();
      // A request that comes just before its connection would be closed needs time to be accepted.
      Duration last = delay.dividedBy(5);
      try {
        Thread.sleep(delay.minus(last));
        http.closeUnusedConnections();
        Thread.sleep(last);
      } catch (InterruptedException hurried) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
