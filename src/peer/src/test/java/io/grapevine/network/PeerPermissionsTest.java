package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.WorkType;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class PeerPermissionsTest {
  @Test
  void instanceWhoseLeaseHasEndedGetsNoType() {
    PeerId peer = PeerId.ofPublicKey(new byte[] {1});
    WorkType type = new WorkType("bill");
    List<PeerId> leases = new CopyOnWriteArrayList<>(List.of(peer));
    try (PeerPermissions permissions =
        new PeerPermissions(KeyPair.fromSeed(new byte[32]).peerId(), Networks.OPEN, () -> leases)) {
      assertThat(permissions.mayDo(peer, type)).isTrue();
      assertThat(permissions.childrenDenialReason(peer)).isEmpty();

      leases.clear();

      await().atMost(Duration.ofMinutes(1)).until(() -> permissions.isRestricted(peer));
      assertThat(permissions.mayDo(peer, type)).isFalse();
      assertThat(permissions.childrenDenialReason(peer).orElse("")).contains("no lease");
    }
  }
}
