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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.servlet.context.ServletWebServerApplicationContext;
import org.springframework.context.event.ContextClosedEvent;

class StopDelayTest {
  private final ServletWebServerApplicationContext context =
      new ServletWebServerApplicationContext();
  private final StopDelay delay = new StopDelay(context, Duration.ofNanos(1));
  private final CompletableFuture<Void> arrived = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final TomcatServletWebServerFactory factory = new TomcatServletWebServerFactory(0);

  @BeforeEach
  void start() {
    factory.setAddress(InetAddress.getLoopbackAddress());
    context.registerBean(StopDelay.class, () -> delay);
    context.registerBean(TomcatServletWebServerFactory.class, () -> factory);
    context.registerBean(WaitingServlet.class, WaitingServlet::new);
    context.refresh();
  }

  @AfterEach
  void stop() {
    released.complete(null);
    context.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/flushed"})
  void waitingClientIsAnsweredAndToldToClose(String path) throws IOException {
    try (Socket client = request(path)) {
      await().atMost(Duration.ofMinutes(1)).until(arrived::isDone);

      delay.onApplicationEvent(new ContextClosedEvent(context));
      released.complete(null);

      assertThat(head(client)).contains("HTTP/1.1 200 ", "Connection: close");
    }
  }

  @Test
  void connectionIsKeptBeforeTheDelay() throws IOException {
    released.complete(null);
    try (Socket client = request("/")) {
      assertThat(head(client)).contains("HTTP/1.1 200 ").doesNotContain("Connection: close");
    }
  }

  private Socket request(String path) throws IOException {
    int port = requireNonNull(context.getWebServer()).getPort();
    Socket client = new Socket(InetAddress.getLoopbackAddress(), port);
    client.setSoTimeout(60_000);
    String request = "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
    client.getOutputStream().write(request.getBytes(US_ASCII));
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
    protected void doGet(HttpServletRequest request, HttpServletResponse response)
        throws IOException {
      arrived.complete(null);
      released.join();
      if (request.getRequestURI().equals("/flushed")) {
        response.flushBuffer();
      }
    }
  }
}
