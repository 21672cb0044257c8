package io.grapevine.libp2p.discovery;

import static io.grapevine.libp2p.discovery.Strangers.ECHO;
import static io.grapevine.libp2p.discovery.Strangers.SCRAPE;
import static io.grapevine.libp2p.discovery.Strangers.at;
import static io.grapevine.libp2p.discovery.Strangers.peer;
import static io.grapevine.libp2p.discovery.Strangers.renewed;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.Randomised;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class AnnouncedPeersTest {
  private static final PeerId SELF = peer(0);
  private static final Set<String> ECHO_ONLY = Set.of(ECHO);

  private final Map<PeerId, Boolean> connected = new LinkedHashMap<>();
  private final Map<PeerId, Set<String>> types = new LinkedHashMap<>();
  private Instant now = Instant.EPOCH.plus(Duration.ofDays(1));
  private DialTable candidates = new DialTable(SELF, 320, Randomised.ofSeed(1));

  private List<DialCandidate> due(Set<String> wanted) {
    TreeMap<String, Set<PeerId>> subscribers = new TreeMap<>();
    for (String type : wanted) {
      Set<PeerId> listening = new LinkedHashSet<>();
      for (PeerId peer : connected.keySet()) {
        if (types.getOrDefault(peer, Set.of()).contains(type)) {
          listening.add(peer);
        }
      }
      subscribers.put(type, listening);
    }
    return candidates.due(new DialTable.Connected(connected, Set.of(), subscribers), now);
  }

  private boolean hear(DialCandidate said) {
    types.put(Strangers.idOf(said), said.topics());
    return candidates.offer(said, now);
  }

  /** Hears all again, as one does every ten seconds. */
  private void pass(Duration time, DialCandidate... again) {
    now = now.plus(time);
    for (DialCandidate said : again) {
      hear(said);
    }
  }

  private void reach(List<DialCandidate> dials) {
    for (DialCandidate dial : dials) {
      candidates.succeeded(dial, Strangers.idOf(dial), now);
      connected.put(Strangers.idOf(dial), true);
    }
  }

  @Test
  void peersOfAWantedTypeAreDialledUpToTheLimit() {
    for (int i = 1; i <= 40; i++) {
      hear(at(i, ECHO));
    }
    List<DialCandidate> dials = due(ECHO_ONLY);
    assertThat(dials).hasSize(6).doesNotHaveDuplicates();
    assertThat(due(ECHO_ONLY)).isEmpty();
    reach(dials);
    assertThat(due(ECHO_ONLY)).isEmpty();
  }

  @Test
  void peersOfTheRarestTypeAreDialledFirst() {
    for (int i = 1; i <= 6; i++) {
      hear(at(i, ECHO));
      connected.put(peer(i), true);
    }
    for (int i = 11; i <= 20; i++) {
      hear(at(i, ECHO));
      hear(at(i + 10, SCRAPE));
    }
    assertThat(due(Set.of(ECHO, SCRAPE)))
        .hasSize(6)
        .allMatch(dial -> dial.topics().contains(SCRAPE));
  }

  @Test
  void peersOfAnUnwantedTypeAreNotDialled() {
    for (int i = 1; i <= 6; i++) {
      connected.put(peer(i), true);
    }
    hear(at(10, ECHO));
    assertThat(due(Set.of(SCRAPE))).isEmpty();
    assertThat(due(ECHO_ONLY)).hasSize(1);
  }

  @Test
  void anyPeersAreDialledIfNoTypeIsWanted() {
    for (int i = 1; i <= 20; i++) {
      hear(at(i));
    }
    assertThat(due(Set.of())).hasSize(6);
  }

  @Test
  void somePeersAreDialledDespiteManyInboundConnections() {
    for (int i = 1; i <= 10; i++) {
      hear(at(i, ECHO));
      connected.put(peer(i), false);
    }
    hear(at(20, ECHO));
    hear(at(21, ECHO));
    hear(at(22, ECHO));
    List<DialCandidate> dials = due(ECHO_ONLY);
    assertThat(dials).hasSize(DialTable.MIN_OUTBOUND);
    reach(dials);
    assertThat(due(ECHO_ONLY)).isEmpty();
  }

  @Test
  void ownConnectedAndAddresslessPeersAreNotDialled() {
    hear(at(0, ECHO));
    hear(Strangers.announced(peer(1), ECHO_ONLY, 1, List.of()));
    hear(at(2, ECHO));
    connected.put(peer(2), false);
    assertThat(due(ECHO_ONLY)).isEmpty();
  }

  @Test
  void dialsStopAtTheLimitOfConnections() {
    candidates = new DialTable(SELF, 3, Randomised.ofSeed(1));
    for (int i = 1; i <= 20; i++) {
      hear(at(i, ECHO));
    }
    connected.put(peer(30), false);
    assertThat(due(ECHO_ONLY)).hasSize(2);
  }

  @Test
  void pauseGrowsAfterEachFailure() {
    DialCandidate stranger = at(1, ECHO);
    hear(stranger);
    int dials = 0;
    for (int second = 0; second < 3_600; second++) {
      for (DialCandidate dial : due(ECHO_ONLY)) {
        dials++;
        candidates.failed(dial, now);
      }
      pass(Duration.ofSeconds(1), stranger);
    }
    assertThat(dials).isBetween(8, 20);
  }

  @Test
  void silentPeerIsNotDialled() {
    hear(at(1, ECHO));
    pass(Source.ANNOUNCED.ttl());
    assertThat(due(ECHO_ONLY)).isEmpty();
  }

  @Test
  void peerWithEndlessNewRecordsIsDialledAFewTimes() {
    DialCandidate restless = at(1, ECHO);
    hear(restless);
    int dials = 0;
    for (int second = 0; second < 600; second++) {
      for (DialCandidate dial : due(ECHO_ONLY)) {
        dials++;
        candidates.failed(dial, now);
      }
      restless = renewed(restless);
      pass(Duration.ofSeconds(1), restless);
    }
    assertThat(dials).isLessThan(60);
  }

  @Test
  void olderRecordIsIgnored() {
    DialCandidate later = renewed(at(1, ECHO));
    hear(later);
    candidates.offer(
        Strangers.announced(peer(1), ECHO_ONLY, 1, List.of(Strangers.place(9, 9, 9))), now);
    assertThat(due(ECHO_ONLY)).containsExactly(later);
  }

  @Test
  @Tag("nightly")
  void dialsToThousandsOfInventedPeersAreLimited() {
    int dials = 0;
    for (int second = 0; second < 600; second++) {
      for (int i = 0; i < 100; i++) {
        int number = second * 100 + i + 1;
        hear(at(number, ECHO));
      }
      for (DialCandidate dial : due(ECHO_ONLY)) {
        dials++;
        candidates.failed(dial, now);
      }
      pass(Duration.ofSeconds(1));
    }
    assertThat(dials).isBetween(500, 620);
  }

  @Test
  void honestPeerIsFoundAmongManyAtOneAddress() {
    DialCandidate honest = at(1, ECHO);
    for (int i = 2; i <= 90; i++) {
      hear(Strangers.announced(peer(i), ECHO_ONLY, 1, List.of(Strangers.place(7, 7, i))));
    }
    hear(honest);
    List<DialCandidate> dialled = new ArrayList<>(due(ECHO_ONLY));
    assertThat(dialled).contains(honest);
  }

  @Test
  void floodDisplacesOnlyTheOldestCandidateOfItsOwnSource() {
    DialCandidate local = Peers.at(1, Source.MDNS);
    candidates.offer(local, now);
    for (int i = 1; i <= DialTable.MAX_CANDIDATES + 1; i++) {
      hear(at(i, i <= 2 ? SCRAPE : ECHO));
    }

    assertThat(due(Set.of(SCRAPE))).contains(local, at(2, SCRAPE)).doesNotContain(at(1, SCRAPE));
  }

  @Test
  void newRecordEndsThePause() {
    DialCandidate worker = at(1, ECHO);
    hear(worker);
    candidates.failed(due(ECHO_ONLY).getFirst(), now);
    assertThat(due(ECHO_ONLY)).isEmpty();

    assertThat(hear(renewed(worker))).isTrue();
    assertThat(due(ECHO_ONLY)).containsExactly(renewed(worker));
  }

  @Test
  void announcedAddressOfAConfiguredPeerIsNotTrusted() {
    DialCandidate configured =
        DialCandidate.ofPeer(peer(1), List.of(Peers.place(1)), Source.BOOTSTRAP);
    candidates.offer(configured, now);
    hear(at(1, ECHO));

    assertThat(due(ECHO_ONLY)).containsExactly(configured, at(1, ECHO));
  }

  @Test
  void shortConnectionCountsAsAFailure() {
    DialCandidate flapping = at(1, ECHO);
    hear(flapping);
    int dials = 0;
    for (int second = 0; second < 600; second++) {
      List<DialCandidate> made = due(ECHO_ONLY);
      dials += made.size();
      reach(made);
      if (!made.isEmpty()) {
        due(ECHO_ONLY);
        connected.clear();
      }
      pass(Duration.ofSeconds(1), flapping);
    }
    assertThat(dials).isBetween(3, 20);
  }
}
