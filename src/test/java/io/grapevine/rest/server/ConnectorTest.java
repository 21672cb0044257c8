package io.grapevine.rest.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.rest.RestTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.tomcat.TomcatWebServer;
import org.springframework.boot.web.server.context.WebServerApplicationContext;

class ConnectorTest extends RestTest {

  /** This depends on the order in which Spring Boot applies its customizers and ours. */
  @Test
  void connectorBeginsRequestsInTheOrderOfTheirArrival(
      @Autowired WebServerApplicationContext context) {
    TomcatWebServer server = (TomcatWebServer) requireNonNull(context.getWebServer());

    assertThat(server.getTomcat().getConnector().getProtocolHandler().getExecutor())
        .isInstanceOf(OrderedExecutor.class);
  }
}
