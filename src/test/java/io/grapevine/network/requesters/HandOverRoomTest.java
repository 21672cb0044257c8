package io.grapevine.network.requesters;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class HandOverRoomTest {
  private static final PeerId MALLORY = Peers.numbered(1);
  private static final PeerId LAPTOP = Peers.numbered(2);

  private Instant now = Instant.parse("2030-01-01T00:00:00Z");
  private final HandOverRoom room = new HandOverRoom(() -> now);

  @Test
  void senderThatExceedsItsShareLeavesRoomForTheOthersAndHasItsOwnAgainADayLater() {
    assertThat(room.of(MALLORY)).isEqualTo(256 << 20);

    room.use(MALLORY, 10L << 30);
    assertThat(room.of(MALLORY)).isNegative();
    assertThat(room.of(LAPTOP)).isGreaterThan(HandOverReceiver.BYTES_MAX);

    now = now.plus(Duration.ofHours(25));
    assertThat(room.of(MALLORY)).isEqualTo(256 << 20);
  }
}
