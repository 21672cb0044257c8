package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.WorkType;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class GuestsTest {
  @Test
  void instanceWhoseLeaseHasEndedGetsOnlyTheListedTypes() {
    PeerId peer = PeerId.ofPublicKey(new byte[] {1});
    WorkType listed = new WorkType("render");
    WorkType unlisted = new WorkType("bill");
    List<PeerId> leases = new CopyOnWriteArrayList<>(List.of(peer));
    try (Guests guests =
        new Guests(
            KeyPair.fromSeed(new byte[32]).peerId(), Networks.OPEN, Set.of(listed), () -> leases)) {
      assertThat(guests.mayDo(peer, unlisted)).isTrue();

      leases.clear();

      await().atMost(Duration.ofMinutes(1)).until(() -> guests.isGuest(peer));
      assertThat(guests.mayDo(peer, unlisted)).isFalse();
      assertThat(guests.mayDo(peer, listed)).isTrue();
    }
  }
}
