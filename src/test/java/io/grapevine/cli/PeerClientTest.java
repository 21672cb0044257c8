package io.grapevine.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerClientTest {
  private HttpServer peer;

  @BeforeEach
  void start() throws IOException {
    peer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    peer.start();
  }

  @AfterEach
  void stop() {
    peer.stop(0);
  }

  @Test
  void answerIsRead() throws Exception {
    answer("/api/v1/network", 200, "{\"peerId\":\"12D3\"}");

    assertThat(client().call("GET", "/api/v1/network").path("peerId").asString()).isEqualTo("12D3");
  }

  @Test
  void keyIsSentOnlyWhileItsPeerHasThePort(@TempDir Path folder) throws Exception {
    Path file = Files.writeString(folder.resolve("access.key"), "secret\n");
    List<String> seen = new CopyOnWriteArrayList<>();
    peer.createContext(
        "/",
        exchange -> {
          seen.add(String.valueOf(exchange.getRequestHeaders().getFirst("Authorization")));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    int port = peer.getAddress().getPort();
    String option = "--grapevine.access.key-file=" + file;
    Settings withoutPort = new Settings(List.of(option), Map.of());
    Settings withPort = new Settings(List.of(option, "--server.port=" + port), Map.of());

    try (var _ = AddressFile.publish(file, "http://127.0.0.1:" + port)) {
      new PeerClient(withoutPort).call("GET", "/");
      new PeerClient(withPort).call("GET", "/");
    }
    // The peer is off, and then at another port. Another program has the old one.
    assertThatThrownBy(() -> new PeerClient(withPort).call("GET", "/"))
        .hasMessageContaining("does not run");
    try (var _ = AddressFile.publish(file, "http://127.0.0.1:1")) {
      assertThatThrownBy(() -> new PeerClient(withPort).call("GET", "/"))
          .hasMessageContaining("does not run");
    }

    assertThat(seen).containsExactly("Bearer secret", "Bearer secret");
  }

  @Test
  void peerOfAnotherDirectoryIsReportedWithAdvice() {
    answer("/api/v1/network", 401, "{}");

    assertThatThrownBy(() -> client().call("GET", "/api/v1/network"))
        .hasMessageContaining("Run this command in the directory of the peer");
  }

  @Test
  void problemOfThePeerIsShown() {
    answer("/api/v1/network", 403, "{\"title\":\"Forbidden\",\"detail\":\"Use an admin key.\"}");

    assertThatThrownBy(() -> client().call("GET", "/api/v1/network"))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("403")
        .hasMessageContaining("Use an admin key.");
  }

  @Test
  void missingPeerIsReportedWithAdvice() {
    peer.stop(0);

    assertThatThrownBy(() -> client().call("GET", "/api/v1/network"))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("No peer answers at http://127.0.0.1:")
        .hasMessageContaining("Start one with: java -jar grapevine.jar");
  }

  /** With the port in the environment, as in a container. */
  private PeerClient client() throws CommandException {
    return new PeerClient(
        new Settings(
            List.of("--grapevine.access.key-file=target/no-peer/access.key"),
            Map.of("SERVER_PORT", String.valueOf(peer.getAddress().getPort()))));
  }

  private void answer(String path, int status, String body) {
    peer.createContext(
        path,
        exchange -> {
          byte[] bytes = body.getBytes(UTF_8);
          exchange.sendResponseHeaders(status, bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
  }
}
