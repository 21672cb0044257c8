package io.grapevine.starter.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.machine.LocalHostName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalMachineTest {
  @Test
  void hostNameIsMadeToFit() {
    assertThat(LocalMachine.peerName("b\u00fcro.lan")).isEqualTo("b-ro.lan");
    assertThat(LocalMachine.peerName("x".repeat(80))).hasSize(63);
    assertThat(LocalMachine.peerName(" ")).isEqualTo("unnamed");
  }

  @Test
  void nameFromJoinComesBeforeTheHostName(@TempDir Path data) throws IOException {
    Path keyFile = data.resolve("peer.key");
    Files.writeString(LocalHostName.givenBeside(keyFile), "attic\n");

    assertThat(LocalMachine.name(keyFile)).isEqualTo("attic");
  }
}
