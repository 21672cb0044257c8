package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.test.context.TestPropertySource;

/** Clients that begin requests and never end them, more of them than there are connections. */
@Tag("nightly")
@TestPropertySource(
    properties = {"server.tomcat.max-connections=24", "server.tomcat.connection-timeout=2s"})
class HalfSentRequestsTest extends RestTest {
  private static final int MORE_THAN_FIT = 30;
  private static final String HEALTH = "GET /actuator/health/liveness HTTP/1.1\r\nHost: localhost";

  private final List<Socket> open = new ArrayList<>();

  @AfterEach
  void closeAll() throws IOException {
    for (Socket socket : open) {
      socket.close();
    }
  }

  @Test
  void halfSentRequestsTimeOutAndRunningOnesDoNot() throws IOException {
    var job = service.given("echo", "1", Map.of());
    BufferedReader events =
        send(
            "GET /api/v1/jobs/%s/events HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n"
                .formatted(job.id()));
    assertThat(events.readLine()).startsWith("HTTP/1.1 200");
    for (int i = 0; i < MORE_THAN_FIT; i++) {
      send(HEALTH);
    }

    assertThat(send(HEALTH + "\r\n\r\n").readLine()).startsWith("HTTP/1.1 200");
    // A comment comes every 50 ms, so these lines take longer than the timeout.
    for (int i = 0; i < 300; i++) {
      assertThat(events.readLine()).isNotNull();
    }
  }

  private BufferedReader send(String text) throws IOException {
    Socket socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), port);
    open.add(socket);
    socket.setSoTimeout(30_000);
    socket.getOutputStream().write(text.getBytes(UTF_8));
    return new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
  }
}
