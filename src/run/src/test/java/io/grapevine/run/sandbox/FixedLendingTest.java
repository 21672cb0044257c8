package io.grapevine.run.sandbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The terms of the setting {@code grapevine.run.lend-to}. */
class FixedLendingTest {
  private final PeerId laptop = KeyPair.generate(new SecureRandom()).peerId();

  @TempDir Path data;

  @Test
  void fixedTermsCannotBeChangedAndDoNotOutlastTheirSetting() throws IOException {
    Lending lending = lending(false);
    assumeTrue(Lendings.hasSandbox(), "this system has no sandbox");

    assertThat(lending.fix(List.of(laptop))).isEmpty();

    assertThat(lending.set(Lending.Terms.NONE)).get().asString().contains("grapevine.run.lend-to");
    assertThat(lending.isLentTo(laptop)).isTrue();
    assertThat(lending(false).isLentTo(laptop)).isFalse();
  }

  @Test
  void peerWithoutAccessKeysRefusesFixedTerms() throws IOException {
    Lending lending = lending(true);

    assertThat(lending.fix(List.of(laptop))).get().asString().contains("grapevine.access.open");
    assertThat(lending.isLentTo(laptop)).isFalse();
  }

  private Lending lending(boolean isOpen) throws IOException {
    return new Lending(data.resolve("lending.json"), isOpen, false, Optional::empty);
  }
}
