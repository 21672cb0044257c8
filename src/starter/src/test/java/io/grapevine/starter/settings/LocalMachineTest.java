package io.grapevine.starter.settings;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LocalMachineTest {
  @Test
  void hostNameIsSanitisedIntoAValidPeerName() {
    assertThat(LocalMachine.peerName("b\u00fcro.lan")).isEqualTo("b-ro.lan");
    assertThat(LocalMachine.peerName("x".repeat(80))).hasSize(63);
    assertThat(LocalMachine.peerName(" ")).isEqualTo("unnamed");
  }
}
