package io.grapevine.rest.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.rest.RestTest;
import java.net.BindException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.URI;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

  /** A single sign-on proxy forwards its session cookies together with the token. */
  @ParameterizedTest
  @CsvSource({"30000, 200", "33000, 400"})
  void requestHeadersMayHave32Kilobytes(int size, int status) throws Exception {
    var request = to("/api/v1/session").header("Cookie", "session=" + "a".repeat(size));

    assertThat(send(request).statusCode()).isEqualTo(status);
  }

  @Test
  void portAnswersOnBothLoopbackAddressesSoThatNoOtherUserCanTakeOne() throws Exception {
    InetAddress ipv6 = InetAddress.ofLiteral("::1");
    assumeTrue(NetworkInterface.getByInetAddress(ipv6) != null, "this system has no IPv6");

    var request = to("").uri(URI.create("http://[::1]:" + port + "/api/v1/session"));

    assertThat(send(request).statusCode()).isEqualTo(200);
    assertThatThrownBy(() -> new ServerSocket(port, 1, ipv6).close())
        .isInstanceOf(BindException.class);
  }
}
