package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Scanner;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.test.context.TestPropertySource;

/** Clients that keep as many connections open as the port has. */
@Tag("slow")
@TestPropertySource(
    properties = {
      "server.tomcat.max-connections=" + FullPortTest.LIMIT,
      "server.http2.enabled=true"
    })
@ExtendWith(OutputCaptureExtension.class)
class FullPortTest extends RestTest {
  static final int LIMIT = 8;

  /** Frames of HTTP/2 (RFC 9113). The server echoes the eight bytes of a ping. */
  private static final String EMPTY_SETTINGS = "000000040000000000";

  private static final String PING_HEADER = "000008060000000000";

  private final List<Socket> open = new ArrayList<>();

  @AfterEach
  void closeAll() throws IOException {
    for (Socket socket : open) {
      socket.close();
    }
  }

  @Test
  void fullPortIsLoggedAndServesTheNextClientAfterAnyResponse(CapturedOutput log)
      throws IOException {
    for (int i = 0; i < LIMIT; i++) {
      connect();
    }
    Socket next = connect();
    next.getOutputStream().write("GET /api/v1/session HTTP/1.0\r\n\r\n".getBytes(UTF_8));

    await()
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(() -> assertThat(log).contains("server.tomcat.max-connections"));
    open.getFirst()
        .getOutputStream()
        .write("GET /api/v1/session HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(UTF_8));

    assertThat(new BufferedReader(new InputStreamReader(next.getInputStream(), UTF_8)).readLine())
        .startsWith("HTTP/1.1 200");
  }

  @Test
  void silentConnectionIsClosedButAnEarlierOneWithHttp2IsNot() throws IOException {
    Socket http2 = connect();
    http2.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(UTF_8));
    http2.getOutputStream().write(HexFormat.of().parseHex(EMPTY_SETTINGS));

    assertThat(connect().getInputStream().read()).isEqualTo(-1);

    http2.getOutputStream().write(HexFormat.of().parseHex(PING_HEADER));
    http2.getOutputStream().write("survived".getBytes(UTF_8));
    assertThat(new Scanner(http2.getInputStream(), ISO_8859_1).findWithinHorizon("survived", 0))
        .isNotNull();
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), port);
    open.add(socket);
    socket.setSoTimeout(20_000);
    return socket;
  }
}
