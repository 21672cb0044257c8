package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.tomcat.TomcatWebServer;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;

@Tag("slow")
class QuietHttpProtocolTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final TomcatWebServer server = server();

  private static TomcatWebServer server() {
    TomcatServletWebServerFactory factory = new TomcatServletWebServerFactory(0);
    factory.setAddress(InetAddress.getLoopbackAddress());
    factory.setProtocol(QuietHttpProtocol.class.getName());
    HttpServlet silent =
        new HttpServlet() {
          @Override
          protected void doGet(HttpServletRequest request, HttpServletResponse response) {
            request.startAsync().setTimeout(1);
          }
        };
    return (TomcatWebServer)
        factory.getWebServer(
            context -> {
              var servlet = context.addServlet("silent", silent);
              servlet.setAsyncSupported(true);
              servlet.addMapping("/");
            });
  }

  @BeforeEach
  void start() {
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop();
    server.destroy();
  }

  @Test
  void asynchronousRequestTimesOut() throws IOException {
    try (Socket client = connect()) {
      client.getOutputStream().write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(US_ASCII));

      assertThat(client.getInputStream().readNBytes(12)).asString(US_ASCII).endsWith("500");
    }
  }

  @Test
  void pollerLooksForTimeoutsEachSecondOnlyWhileThereIsAConnection() throws IOException {
    var protocol = (QuietHttpProtocol) server.getTomcat().getConnector().getProtocolHandler();
    try (Socket _ = connect()) {
      await().atMost(LIMIT).until(() -> protocol.getSelectorTimeout() == 1_000);
    }
    await().atMost(LIMIT).until(() -> protocol.getSelectorTimeout() > 1_000);
  }

  private Socket connect() throws IOException {
    Socket client = new Socket(InetAddress.getLoopbackAddress(), server.getPort());
    client.setSoTimeout((int) LIMIT.toMillis());
    return client;
  }
}
