package io.grapevine.rest.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.servlet.context.ServletWebServerApplicationContext;
import org.springframework.context.event.ContextClosedEvent;

class StopDelayTest {
  private final ServletWebServerApplicationContext context =
      new ServletWebServerApplicationContext();
  private final CompletableFuture<Void> arrived = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final TomcatServletWebServerFactory factory = new TomcatServletWebServerFactory(0);

  @BeforeEach
  void start() {
    factory.setAddress(InetAddress.getLoopbackAddress());
    factory.setProtocol(LenientHttpProtocol.class.getName());
    factory.addConnectorCustomizers(connector -> connector.setProperty("keepAliveTimeout", "-1"));
    context.registerBean(TomcatServletWebServerFactory.class, () -> factory);
    context.registerBean(WaitingServlet.class, WaitingServlet::new);
    context.refresh();
  }

  @AfterEach
  void stop() {
    released.complete(null);
    context.close();
  }

  @Test
  void waitingClientIsAnsweredAndToldToClose() throws IOException {
    try (Socket client = request()) {
      await().atMost(Duration.ofMinutes(1)).until(arrived::isDone);

      delay();
      released.complete(null);

      assertThat(head(client)).contains("HTTP/1.1 200 ", "Connection: close");
    }
  }

  @Test
  void unusedConnectionIsClosed() throws IOException {
    released.complete(null);
    try (Socket client = request()) {
      assertThat(head(client)).doesNotContain("Connection: close");
      client.setSoTimeout(100);

      // The client can have its response before Tomcat has finished the request.
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(
              () -> {
                delay();
                return client.getInputStream().read() < 0;
              });
    }
  }

  private void delay() {
    new StopDelay(context, Duration.ofNanos(1)).onApplicationEvent(new ContextClosedEvent(context));
  }

  private Socket request() throws IOException {
    int port = requireNonNull(context.getWebServer()).getPort();
    Socket client = new Socket(InetAddress.getLoopbackAddress(), port);
    client.setSoTimeout(60_000);
    client.getOutputStream().write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(US_ASCII));
    return client;
  }

  private static List<String> head(Socket client) throws IOException {
    return new BufferedReader(new InputStreamReader(client.getInputStream(), US_ASCII))
        .lines()
        .takeWhile(line -> !line.isEmpty())
        .toList();
  }

  @SuppressWarnings("serial") // never serialised
  private final class WaitingServlet extends HttpServlet {
    @Override
    protected void doGet(HttpServletRequest request, HttpServletResponse response) {
      arrived.complete(null);
      released.join();
    }
  }
}
