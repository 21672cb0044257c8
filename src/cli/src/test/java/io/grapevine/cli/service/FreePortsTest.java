package io.grapevine.cli.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.client.Settings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FreePortsTest {
  @TempDir private Path folder;

  private List<String> choose(Set<Integer> taken, String... options) throws IOException {
    return new FreePorts(folder, port -> !taken.contains(port))
        .choose(new Settings(List.of(options), Map.of()));
  }

  private Path file() {
    return folder.resolve("data/ports.properties");
  }

  @Test
  void portOfAnEarlierStartIsNeverGivenUp() throws IOException {
    choose(Set.of());

    assertThatThrownBy(() -> choose(Set.of(8080)))
        .hasMessageContainingAll("port 8080", "grapevine start --server.port=8081");
  }

  @Test
  void takenPortsAreReplacedAndTheChoiceStays() throws IOException {
    String chosen = "server.port=8082\ngrapevine.network.listen=/ip4/0.0.0.0/tcp/4002";

    assertThat(choose(Set.of(8080, 8081, 4001))).hasSize(1);
    assertThat(file()).hasContent(chosen);

    choose(Set.of());
    assertThat(file()).hasContent(chosen);
  }

  @Test
  void portOfTheUserIsNeverReplaced() throws IOException {
    choose(Set.of(8080), "--server.port=8080");

    assertThat(file()).content().doesNotContain("server.port");
  }

  @Test
  void listenerOnLoopbackTakesItsPort() throws IOException {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThat(FreePorts.canListenAt(other.getLocalPort())).isFalse();
    }
  }
}
