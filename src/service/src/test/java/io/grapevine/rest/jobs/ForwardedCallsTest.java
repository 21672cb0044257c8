package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.channel.TunnelSecret;
import io.grapevine.job.Job;
import io.grapevine.rest.RestTest;
import io.grapevine.rest.access.Access;
import io.grapevine.testing.FakeCoordinationService.Peers;
import jakarta.servlet.GenericServlet;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServer;

/** The socket on which the tunnel delivers calls, at a peer whose clients need no key. */
class ForwardedCallsTest extends RestTest {
  @Autowired private ForwardedCallsConnector connector;

  @Test
  void socketIsClosedToOtherUsers() throws IOException {
    Path socket = ((UnixDomainSocketAddress) connector.address()).getPath();

    assertThat(Files.getPosixFilePermissions(socket.getParent()))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void openPeerAnswersTheClientsOfMembersAndNotTheirStrangers() throws IOException {
    Job job = service.given("echo", "\"secret\"", Map.of());
    String payload = "/api/v1/jobs/" + job.id() + "/payload";

    assertThat(forwarded(payload, "Grapevine-Client: bob")).contains("secret");
    assertThat(forwarded(payload, "Grapevine-Proof: 00"))
        .startsWith("HTTP/1.1 404")
        .doesNotContain("Grapevine-Proof");
  }

  @Test
  void callsOnTheLoopbackPortCountAsForwarded(@TempDir File base) throws IOException {
    TomcatServletWebServerFactory factory = new TomcatServletWebServerFactory(0);
    factory.setBaseDirectory(base);
    factory.setAddress(InetAddress.getLoopbackAddress());
    ForwardedCallsConnector fallback = new ForwardedCallsConnector();
    fallback.listen(factory, null);
    GenericServlet servlet =
        new GenericServlet() {
          @Override
          public void service(ServletRequest request, ServletResponse response) throws IOException {
            response.getWriter().print("forwarded: " + Access.isForwarded(request));
          }
        };
    WebServer web = factory.getWebServer(it -> it.addServlet("only", servlet).addMapping("/"));
    web.start();
    try {
      assertThat(((InetSocketAddress) fallback.address()).getAddress().isLoopbackAddress())
          .isTrue();
      assertThat(exchange(fallback.address(), "GET / HTTP/1.0\r\n\r\n"))
          .endsWith("forwarded: true");
    } finally {
      web.destroy();
    }
  }

  private String forwarded(String path, String header) throws IOException {
    String request =
        "GET %s HTTP/1.1\r\nHost: localhost\r\nGrapevine-Caller: %s\r\n%s%s\r\n\r\n"
            .formatted(path, Peers.numbered(7), TunnelSecret.line(), header);
    return exchange(connector.address(), request);
  }

  private static String exchange(SocketAddress address, String request) throws IOException {
    try (SocketChannel server = SocketChannel.open(address)) {
      Channels.newOutputStream(server).write(request.getBytes(US_ASCII));
      return new String(Channels.newInputStream(server).readAllBytes(), US_ASCII);
    }
  }
}
