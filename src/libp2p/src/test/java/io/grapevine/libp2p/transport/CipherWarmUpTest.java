package io.grapevine.libp2p.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.grapevine.libp2p.noise.CipherState;
import io.grapevine.libp2p.noise.NoiseCipher;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CipherWarmUpTest {
  @Test
  @Tag("slow")
  void warmUpStartsOnceAndOnlyForALargeMessageWithAes() {
    List<Runnable> started = new ArrayList<>();
    CipherWarmUp warmUp = new CipherWarmUp(started::add);

    warmUp.onMessage(NoiseCipher.AES_GCM, 2_000);
    warmUp.onMessage(NoiseCipher.CHACHA_POLY, CipherState.MAX_PLAINTEXT_BYTES);
    assertThat(started).isEmpty();

    warmUp.onMessage(NoiseCipher.AES_GCM, CipherState.MAX_PLAINTEXT_BYTES);
    warmUp.onMessage(NoiseCipher.AES_GCM, CipherState.MAX_PLAINTEXT_BYTES);
    assertThat(started).hasSize(1);
    assertThatNoException().isThrownBy(started.getFirst()::run);
  }
}
