package io.grapevine.system;

import static io.grapevine.testing.Deployment.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.testing.Deployment;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A port of 16 connections, of which waits and streams may hold eight, and one client four. */
@Tag("slow")
class HeldConnectionsIT {
  private static final String PEER = "server";
  private static final String ADA = "a".repeat(32);
  private static final String BOB = "b".repeat(32);

  private final Deployment deployment;
  private final List<Socket> sockets = new ArrayList<>();
  private final String job;

  HeldConnectionsIT(@TempDir Path data) {
    deployment = new Deployment(data);
    deployment.start(
        PEER,
        "memory",
        List.of(
            "--server.tomcat.max-connections=16",
            "--server.tomcat.connection-timeout=1h",
            "--grapevine.rest.max-wait=1h",
            "--grapevine.access.keys.ada.key=" + ADA,
            "--grapevine.access.keys.ada.right=admin",
            "--grapevine.access.keys.bob.key=" + BOB,
            "--grapevine.access.keys.bob.right=admin"));
    job =
        "jobs/"
            + deployment
                .post(PEER, "jobs", ADA, "{\"type\":\"unserved\",\"payload\":1}")
                .path("id")
                .asString();
  }

  @AfterEach
  void stop() throws IOException {
    closeSockets();
    deployment.close();
  }

  @Test
  void surplusWaitsAreAnsweredAtOnceAndAbandonedOnesEnd() throws IOException {
    for (int i = 0; i < 40; i++) {
      connect(
          "GET /api/v1/%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\nPrefer: wait=3600\r\n\r\n"
              .formatted(job, ADA));
    }

    await().atMost(PATIENCE).until(() -> answered() == 36);
    assertThat(mayWait(ADA)).isFalse();
    assertThat(deployment.send(deployment.to(PEER, "jobs/events", ADA)).statusCode())
        .isEqualTo(503);
    assertThat(mayWait(BOB)).isTrue();

    closeSockets();
    await().atMost(PATIENCE).until(() -> mayWait(ADA));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "GET /api/v1/jobs HTTP/1.1\r\nHost: localhost\r\n"})
  void connectionWithoutAWholeHeadIsClosed(String start) throws IOException {
    assertThat(connect(start).getInputStream().read()).isEqualTo(-1);
  }

  private boolean mayWait(String key) {
    return deployment
        .send(deployment.to(PEER, job, key).header("Prefer", "wait=1"))
        .headers()
        .firstValue("Preference-Applied")
        .isPresent();
  }

  private int answered() throws IOException {
    int count = 0;
    for (Socket socket : sockets) {
      count += socket.getInputStream().available() > 0 ? 1 : 0;
    }
    return count;
  }

  private Socket connect(String text) throws IOException {
    URI peer = deployment.to(PEER, "", ADA).build().uri();
    Socket socket = new Socket(peer.getHost(), peer.getPort());
    sockets.add(socket);
    socket.setSoTimeout((int) PATIENCE.toMillis());
    socket.getOutputStream().write(text.getBytes(UTF_8));
    return socket;
  }

  private void closeSockets() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
