package io.grapevine.libp2p.host;

import static io.grapevine.libp2p.host.Hosts.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.noise.Incarnation;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DuplicateIdentityTest {
  private final Hosts hosts = new Hosts();
  private final KeyPair key = KeyPair.generate(new SecureRandom());

  @AfterEach
  void closeHosts() {
    hosts.close();
  }

  @Test
  void laterProcessDetectsTheDuplicateIdentityWhenItDialsTheEarlierOne() throws IOException {
    Host earlier = withKey();
    Host later = withKey();

    assertThatThrownBy(() -> later.connect(earlier.addresses().getFirst(), SOON))
        .hasMessageContaining("is this peer's own address");

    assertThat(later.duplicate()).succeedsWithin(SOON).asString().contains("127.0.0.1");
    assertThat(earlier.duplicate()).isNotDone();
  }

  @Test
  void laterProcessDetectsTheDuplicateIdentityWhenTheEarlierOneDials() throws IOException {
    Host earlier = withKey();
    Host later = withKey();

    assertThatThrownBy(() -> earlier.connect(later.addresses().getFirst(), SOON))
        .isInstanceOf(DialException.class);

    assertThat(later.duplicate()).succeedsWithin(SOON);
    assertThat(earlier.duplicate()).isNotDone();
  }

  @Test
  void laterProcessLearnsOfTheDuplicateIdentityFromACommonPeer() throws IOException {
    Host earlier = withKey();
    Host later = withKey();
    Host other = hosts.start();

    Hosts.connect(later, other);
    Hosts.connect(earlier, other);

    assertThat(later.duplicate()).succeedsWithin(SOON).isEqualTo("known to peer " + other.peerId());
    assertThat(earlier.duplicate()).isNotDone();
  }

  @Test
  void restartedPeerIsNotTakenForADuplicate() throws Exception {
    Host other = hosts.start();
    Host before = withKey();
    Hosts.connect(before, other);
    before.close();
    Host after = withKey();
    Hosts.connect(after, other);

    assertThat(Hosts.echo(after, other, new byte[] {1})).hasSize(1);
    assertThat(after.duplicate()).isNotDone();
  }

  @Test
  void peerIsNotMarkedAsADuplicateByAReplayOfItsOwnStatement() throws IOException {
    Host victim = withKey();
    Host hostile = hosts.start();
    Hosts.connect(hostile, victim);
    byte[] statement;
    try (Stream ask = hostile.open(victim.peerId(), List.of(DuplicateIdentity.ASK_ID), SOON)) {
      ask.output().write(new Incarnation(Long.MAX_VALUE, 1).encoded());
      ask.closeWrite();
      statement = LengthPrefixed.read(ask.input(), 4096);
    }
    try (Stream tell = hostile.open(victim.peerId(), List.of(DuplicateIdentity.TELL_ID), SOON)) {
      tell.output().write(LengthPrefixed.frame(statement));
      tell.closeWrite();
      assertThat(tell.input().read()).isEqualTo(-1);
    }

    assertThat(victim.duplicate()).isNotDone();
  }

  @Test
  void streamsGoToTheEarlierProcessWhileACopyIsConnected() throws IOException {
    Host earlier = withKey();
    Host other = hosts.start();
    earlier.register(new ProtocolBinding("/original", 64, Stream::closeWrite));
    Hosts.connect(earlier, other);
    Host later = withKey();
    Hosts.connect(later, other);

    for (int count = 0; count < 20; count++) {
      try (Stream stream = other.open(key.peerId(), List.of("/original"), SOON)) {
        assertThat(stream.input().read()).isEqualTo(-1);
      }
    }
    assertThat(later.duplicate()).succeedsWithin(SOON);
  }

  /** Started later than every host before. */
  private Host withKey() throws IOException {
    long before = System.currentTimeMillis();
    await().until(() -> System.currentTimeMillis() > before);
    return hosts.start(builder -> builder.keyPair(key));
  }
}
