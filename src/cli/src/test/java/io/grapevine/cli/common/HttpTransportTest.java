package io.grapevine.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.common.Request.Part;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class HttpTransportTest {
  private static final Duration BRIEF = Duration.ofMillis(200);
  private static final Duration LONG = Duration.ofHours(1);
  private static final String EMPTY = "HTTP/1.1 204 No Content\r\n\r\n";
  private static final String ENDLESS = "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\na";

  private final ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  private final URI uri = URI.create("http://127.0.0.1:" + server.getLocalPort());
  private final List<Socket> accepted = new CopyOnWriteArrayList<>();

  HttpTransportTest() throws IOException {}

  @AfterEach
  void stop() throws IOException {
    server.close();
    for (Socket socket : accepted) {
      socket.close();
    }
  }

  @Test
  void uploadThatThePeerStopsReadingTimesOut() {
    int size = 200_000_000;
    respond("HTTP/1.1 100 Continue\r\n\r\n");
    Part body =
        new Part(
            size,
            out -> {
              for (int sent = 0; sent < size; sent += 100_000) {
                out.write(new byte[100_000]);
              }
            });
    // This cancels out the time that the body adds.
    try (var http =
        new HttpTransport(BRIEF.minusSeconds(size / HttpTransport.MIN_BYTES_PER_SECOND))) {
      assertThatThrownBy(() -> statusOf(http, Request.post("text/plain", List.of(body))))
          .isInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void refusalArrivesBeforeALargeBodyIsSent() throws IOException {
    respond("HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n");
    Part body =
        new Part(
            2_000_000,
            _ -> {
              throw new AssertionError("the body was sent");
            });

    try (var http = new HttpTransport(LONG)) {
      assertThat(statusOf(http, Request.post("text/plain", List.of(body)))).isEqualTo(413);
    }
  }

  @Test
  void responseWhoseBodyStallsTimesOut() {
    respond(ENDLESS);

    try (var http = new HttpTransport(BRIEF)) {
      assertThatThrownBy(
              () -> http.send(uri, Request.GET, Duration.ZERO, (_, body) -> body.readAllBytes()))
          .isInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void readOfAStreamFailsAfterTheGivenSilence() {
    respond(ENDLESS);

    try (var http = new HttpTransport(LONG)) {
      assertThatThrownBy(() -> http.send(uri, Request.GET, BRIEF, (_, body) -> body).readAllBytes())
          .isInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void streamIsClosedWithoutWaitingForItsEnd() throws IOException {
    respond(ENDLESS);

    try (var http = new HttpTransport(LONG);
        InputStream stream = http.send(uri, Request.GET, Duration.ZERO, (_, body) -> body)) {
      assertThat(stream.read()).isEqualTo('a');
    }
  }

  @Test
  void connectionThatThePeerHasClosedIsNotReused() throws IOException {
    try (var http = new HttpTransport(LONG)) {
      respond(EMPTY);
      var _ = statusOf(http, Request.GET);
      accepted.getFirst().close();
      respond(EMPTY);

      assertThat(statusOf(http, Request.of("POST"))).isEqualTo(204);
    }
  }

  @Test
  void getIsRepeatedOnceIfItsConnectionClosesButPostIsNot() throws IOException {
    Thread.startVirtualThread(
        new FutureTask<>(
            () -> {
              server.accept().close();
              server.accept().close();
              respond(EMPTY);
              return true;
            }));

    try (var http = new HttpTransport(LONG)) {
      assertThatThrownBy(() -> statusOf(http, Request.of("POST"))).isInstanceOf(IOException.class);
      assertThat(statusOf(http, Request.GET)).isEqualTo(204);
    }
  }

  private int statusOf(HttpTransport http, Request request) throws IOException {
    return http.send(uri, request, Duration.ZERO, (status, _) -> status);
  }

  /** Reads the head of one request and sends the text. The connection then stays silent. */
  private void respond(String text) {
    Thread.startVirtualThread(
        new FutureTask<>(
            () -> {
              Socket socket = server.accept();
              accepted.add(socket);
              var head = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
              var _ = head.lines().takeWhile(line -> !line.isEmpty()).toList();
              socket.getOutputStream().write(text.getBytes(UTF_8));
              return true;
            }));
  }
}
