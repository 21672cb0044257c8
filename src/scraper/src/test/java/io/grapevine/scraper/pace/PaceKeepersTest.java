package io.grapevine.scraper.pace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.KnownPeer;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.Networks;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three workers on loopback that keep one pace. */
@Tag("nightly")
class PaceKeepersTest {
  private static final WorkType TYPE = new WorkType("web-scrape");
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  private final List<Host> peers = new ArrayList<>();
  private final List<SharedRateLimit> paces = new ArrayList<>();
  private final List<String> complaints = new CopyOnWriteArrayList<>();

  @BeforeEach
  void start() throws IOException {
    for (int i = 0; i < 3; i++) {
      Host peer = Networks.host();
      for (Host other : peers) {
        peer.connect(other.peerId(), other.addresses(), Duration.ofMinutes(1));
      }
      peers.add(peer);
    }
    List<KnownPeer> workers = peers.stream().map(PaceKeepersTest::worker).toList();
    NetworkObserver observer =
        new NetworkObserver() {
          @Override
          public void streamMalformed(String protocol) {
            complaints.add(protocol);
          }
        };
    for (Host peer : peers) {
      PaceKeepers keepers = new PaceKeepers(peer.peerId(), peer, () -> workers);
      peer.register(keepers.binding(_ -> true, observer));
      paces.add(keepers);
    }
  }

  private static KnownPeer worker(Host peer) {
    Announcement announcement =
        JobSamples.announcement(
            peer.peerId(), "", new TreeSet<>(List.of(TYPE)), null, "", List.of(), Attributes.NONE);
    return new KnownPeer(announcement, Instant.EPOCH, false);
  }

  @AfterEach
  void stop() {
    peers.forEach(Host::close);
  }

  @Test
  void turnsOfOneSubjectAreSharedByAllWorkers() {
    assertThat(paces.getFirst().reserve(TYPE, "site.example", INTERVAL)).isZero();
    for (SharedRateLimit pace : paces) {
      assertThat(pace.reserve(TYPE, "site.example", INTERVAL))
          .isBetween(INTERVAL.minusSeconds(30), INTERVAL);
    }
    assertThat(paces.getFirst().reserve(TYPE, "other.example", INTERVAL)).isZero();
  }

  @Test
  void workerThatIsGoneIsReplaced() {
    peers.getLast().close();
    // One of these subjects at least was kept by the peer that is gone, almost certainly.
    for (int subject = 0; subject < 20; subject++) {
      String site = subject + ".example";
      assertThat(paces.get(0).reserve(TYPE, site, INTERVAL)).isZero();
      assertThat(paces.get(1).reserve(TYPE, site, INTERVAL)).as(site).isPositive();
    }
  }

  @Test
  void requestForTooLongAnIntervalEndsItsStream() throws Exception {
    byte[] greedy =
        TurnRequest.newBuilder()
            .setSubject(com.google.protobuf.ByteString.copyFrom(new byte[32]))
            .setIntervalMs(Duration.ofDays(1).toMillis())
            .build()
            .toByteArray();
    try (Stream stream =
        peers
            .get(0)
            .open(peers.get(1).peerId(), List.of(PaceKeepers.PROTOCOL), Duration.ofSeconds(10))) {
      stream.output().write(LengthPrefixed.frame(greedy));
      stream.output().flush();
      assertThatThrownBy(() -> LengthPrefixed.read(stream.input(), 64))
          .isInstanceOf(IOException.class);
    }
    assertThat(complaints).contains(PaceKeepers.PROTOCOL);
  }
}
