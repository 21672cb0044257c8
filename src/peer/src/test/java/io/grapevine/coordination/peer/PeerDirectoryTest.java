package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.T0;
import static io.grapevine.testing.CoordinationSamples.peer;
import static io.grapevine.testing.JobSamples.ECHO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.NoArchive;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeerDirectoryTest {
  @Test
  void fullDirectoryRemovesThePeerThatWasSilentLongestButNeverItself() {
    PeerDirectory directory = directory(3, Duration.ofMinutes(1));
    for (int i = 0; i < 5; i++) {
      directory.heard(announcement(i), T0.plusSeconds(i));
    }
    assertThat(peers(directory, 5)).containsExactlyInAnyOrder(peer(0), peer(3), peer(4));
    assertThat(directory.all(T0).getFirst().self()).isTrue();
  }

  @Test
  void directoryRemovesSilentPeers() {
    PeerDirectory directory = directory(10, Duration.ofSeconds(10));
    directory.heard(announcement(1), T0);
    directory.heard(announcement(2), T0.plusSeconds(5));
    directory.heard(announcement(1), T0.plusSeconds(6));
    assertThat(peers(directory, 16)).containsExactly(peer(1));
    assertThat(peers(directory, 17)).isEmpty();
  }

  @Test
  void directoryListsADisconnectedPeerOnlyWhileItMayConnectAgain() {
    PeerDirectory directory = directory(10, Duration.ofMinutes(1));
    directory.heard(announcement(1), T0);
    directory.heard(announcement(2), T0);

    directory.disconnected(peer(1), T0.plusSeconds(1));
    assertThat(peers(directory, 3)).contains(peer(1), peer(2));
    assertThat(peers(directory, 4)).containsExactly(peer(2));

    directory.connected(peer(1));
    assertThat(peers(directory, 5)).contains(peer(1), peer(2));
  }

  @Test
  void directoryListsADisconnectedPeerThatOthersStillHear() {
    PeerDirectory directory = directory(10, Duration.ofMinutes(1));
    directory.heard(announcement(1), T0);
    directory.disconnected(peer(1), T0);

    assertThat(directory.heard(announcement(1), T0.plusSeconds(8))).isTrue();

    assertThat(peers(directory, 20)).containsExactly(peer(1));
  }

  @Test
  void directoryForgetsAPeerWhoseLastAnnouncementCameAfterItsConnectionEnded() {
    PeerDirectory directory = directory(10, Duration.ofMinutes(1));
    directory.heard(announcement(1), T0);
    directory.disconnected(peer(1), T0);

    assertThat(directory.heard(announcement(1), T0.plusMillis(10))).isFalse();

    assertThat(peers(directory, 4)).isEmpty();
  }

  /** The directory has listened for a moment only, or has been full for long. */
  @ParameterizedTest
  @ValueSource(ints = {10, 500})
  void sizeOfALargeNetworkIsEstimatedFromAPartOfIt(int heard) {
    PeerDirectory directory = directory(100, Duration.ofSeconds(35));
    for (int i = 0; i < heard; i++) {
      directory.heard(announcement(1 + i, Duration.ofMinutes(10)), T0.plusMillis(200L * i));
    }
    Instant now = T0.plusMillis(200L * heard);

    assertThat(directory.capable(ECHO, now)).isCloseTo(3_000, withinPercentage(2));
    assertThat(directory.interval(Set.of(ECHO), now).toSeconds()).isBetween(588L, 612L);
    assertThat(directory.interval(Set.of(ECHO, new WorkType("rare")), now)).hasSeconds(10);
  }

  @Test
  void peersOfASmallNetworkAreCountedExactly() {
    PeerDirectory directory = directory(100, Duration.ofSeconds(35));
    for (int i = 1; i <= 50; i++) {
      directory.heard(announcement(i, Duration.ofSeconds(10)), T0);
    }

    assertThat(directory.capable(ECHO, T0)).isEqualTo(50);
    assertThat(directory.interval(Set.of(ECHO), T0)).hasSeconds(10);
  }

  @Test
  void peerThatAnnouncesItselfRarelyIsKeptLonger() {
    PeerDirectory directory = directory(10, Duration.ofSeconds(35));
    directory.heard(announcement(1, Duration.ofSeconds(100)), T0);
    directory.heard(announcement(2), T0);

    assertThat(peers(directory, 350)).containsExactly(peer(1));
    assertThat(peers(directory, 351)).isEmpty();
  }

  private static Announcement announcement(int number, Duration interval) {
    return new Announcement(
        peer(number),
        "",
        new TreeSet<>(Set.of(ECHO)),
        null,
        "1",
        Attributes.NONE,
        interval,
        Announcement.Code.NONE,
        List.of(),
        Map.of());
  }

  private static PeerDirectory directory(int maxSize, Duration timeToLive) {
    return new PeerDirectory(
        new PeerNames(peer(0), "me", new NoArchive()),
        peer(0),
        maxSize,
        timeToLive,
        () -> Duration.ZERO);
  }

  private static Announcement announcement(int number) {
    return JobSamples.announcement(peer(number), "", new TreeSet<>(), null, "1", Attributes.NONE);
  }

  private static List<PeerId> peers(PeerDirectory directory, int second) {
    return directory.all(T0.plusSeconds(second)).stream()
        .map(known -> known.announcement().peer())
        .toList();
  }
}
