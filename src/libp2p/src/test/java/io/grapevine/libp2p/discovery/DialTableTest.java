package io.grapevine.libp2p.discovery;

import static io.grapevine.libp2p.discovery.Peers.at;
import static io.grapevine.libp2p.discovery.Peers.peer;
import static io.grapevine.libp2p.discovery.Peers.place;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.libp2p.discovery.DialTable.Connected;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class DialTableTest {
  private static final Duration INITIAL = Duration.ofSeconds(1);
  private static final Duration MAX = Duration.ofSeconds(40);
  private static final PeerId SELF = peer("self");

  private final Set<PeerId> peers = new LinkedHashSet<>();
  private final Set<Multiaddr> places = new LinkedHashSet<>();
  private final Map<Target, DialCandidate> dialled = new HashMap<>();
  private Instant now = Instant.EPOCH.plus(Duration.ofDays(1));
  private DialTable table = table(20, 1);

  private static DialTable table(int maxPeers, long seed) {
    return new DialTable(SELF, maxPeers, new Random(seed));
  }

  private Connected connected() {
    return new Connected(
        peers.stream().collect(Collectors.toMap(peer -> peer, _ -> true)), places, Map.of());
  }

  private List<Target> due() {
    List<DialCandidate> due = table.due(connected(), now);
    due.forEach(candidate -> dialled.put(candidate.target(), candidate));
    return due.stream().map(DialCandidate::target).toList();
  }

  private DialCandidate dial(Target target) {
    return Objects.requireNonNull(dialled.get(target));
  }

  private void pass(Duration time) {
    now = now.plus(time);
  }

  private static Target to(int number) {
    return new Target.ToAddress(place(number));
  }

  @Test
  void candidateIsDialledAtOnceAndOnceAtATime() {
    table.offer(at(1, Source.DNS), now);
    assertThat(due()).containsExactly(to(1));
    assertThat(due()).isEmpty();
    pass(Duration.ofHours(1));
    assertThat(due()).isEmpty();
  }

  @Test
  void peerOfAnotherNetworkIsDialledAgainOnlyIfItIsConfigured() {
    table.offer(at(1, Source.MDNS), now);
    table.offer(at(2, Source.BOOTSTRAP), now);
    assertThat(due()).containsExactlyInAnyOrder(to(1), to(2));
    table.foreign(dial(to(1)), now);
    table.foreign(dial(to(2)), now);

    pass(MAX);
    assertThat(due()).containsExactly(to(2));
    pass(DialTable.FOREIGN_BACKOFF);
    table.offer(at(1, Source.MDNS), now);
    assertThat(due()).containsExactly(to(1));
  }

  @Test
  void pausesGrowWithFailuresUpToTheMaximum() {
    table.offer(at(1, Source.BOOTSTRAP), now);
    for (int failures = 1; failures <= 12; failures++) {
      assertThat(due()).containsExactly(to(1));
      table.failed(dial(to(1)), now);
      Duration ceiling = Duration.ofSeconds(Math.min(1L << (failures - 1), MAX.toSeconds()));
      Instant next = table.nextDue(now.minusMillis(1)).orElseThrow();
      assertThat(Duration.between(now, next)).isBetween(ceiling.dividedBy(2), ceiling);
      pass(ceiling);
    }
  }

  @Test
  void connectedPeerIsNotDialled() {
    table.offer(at(1, Source.DNS), now);
    due();
    table.succeeded(dial(to(1)), peer("a"), now);
    peers.add(peer("a"));
    pass(Duration.ofMinutes(4));
    table.offer(at(1, Source.DNS), now);
    assertThat(due()).isEmpty();
    assertThat(table.nextDue(now)).isEmpty();
  }

  @Test
  void tableDialsAnAddressAgainAfterAWhile() {
    table.offer(at(1, Source.DNS), now);
    due();
    table.succeeded(dial(to(1)), peer("a"), now);
    peers.add(peer("a"));
    pass(DialTable.ANSWER_TRUST);
    due();
    pass(INITIAL);
    table.offer(at(1, Source.DNS), now);
    assertThat(due()).containsExactly(to(1));
  }

  @Test
  void tableRecognisesItselfBehindAnAddress() {
    table.offer(at(1, Source.DNS), now);
    due();
    table.succeeded(dial(to(1)), SELF, now);
    pass(Duration.ofMinutes(1));
    assertThat(due()).isEmpty();
  }

  @Test
  void tableDialsItsOwnIdAtOtherAddresses() {
    places.add(place(1));
    table.offer(DialCandidate.ofPeer(SELF, List.of(place(1), place(2)), Source.MDNS), now);
    assertThat(due()).containsExactly(to(2));
    table.succeeded(dial(to(2)), SELF, now);
    pass(Duration.ofMinutes(1));
    assertThat(due()).isEmpty();
  }

  @Test
  void addressOfAConnectedPeerIsNotDialled() {
    places.add(place(1));
    table.offer(at(1, Source.DNS), now);
    table.offer(at(2, Source.DNS), now);
    assertThat(due()).containsExactly(to(2));
  }

  @Test
  void tableDialsALostPeerAgainSoonIfItWasStable() {
    table.offer(at(1, Source.DNS), now);
    due();
    table.succeeded(dial(to(1)), peer("a"), now);
    peers.add(peer("a"));
    pass(DialTable.STABLE_AFTER);
    peers.clear();
    assertThat(due()).isEmpty();
    pass(INITIAL);
    assertThat(due()).containsExactly(to(1));
  }

  @Test
  void tableBacksOffFromAFlappingPeer() {
    PeerId flapping = peer("flapping");
    Target target = new Target.ToPeer(flapping);
    table.offer(DialCandidate.ofPeer(flapping, List.of(place(1)), Source.BOOTSTRAP), now);
    int dials = 0;
    for (int second = 0; second < 600; second++) {
      if (due().contains(target)) {
        dials++;
        table.succeeded(dial(target), flapping, now);
      }
      pass(Duration.ofSeconds(1));
    }
    assertThat(dials).isBetween(10, 60);
  }

  @Test
  void configuredAddressesAreDialledAboveTheTarget() {
    table = table(3, 1);
    for (int i = 1; i <= 10; i++) {
      table.offer(at(i, Source.DNS), now);
    }
    assertThat(due()).hasSize(3);
    peers.addAll(List.of(peer("a"), peer("b"), peer("c")));
    table.offer(at(99, Source.BOOTSTRAP), now);
    assertThat(due()).containsExactly(to(99));
  }

  @Test
  void dialsAtATimeAreLimited() {
    for (int i = 1; i <= 20; i++) {
      table.offer(at(i, Source.DNS), now);
    }
    List<Target> first = due();
    assertThat(first).hasSize(DialTable.MAX_DIALS);
    assertThat(due()).isEmpty();
    table.failed(dial(first.getFirst()), now);
    assertThat(due()).hasSize(1);
  }

  @Test
  void candidateIsChosenBySourceAndThenAtRandom() {
    Set<List<Target>> choices = new HashSet<>();
    for (int seed = 0; seed < 20; seed++) {
      table = table(3, seed);
      for (int i = 1; i <= 50; i++) {
        table.offer(at(i, Source.KNOWN), now);
      }
      table.offer(at(60, Source.MDNS), now);
      List<Target> chosen = due();
      assertThat(chosen).hasSize(3).startsWith(to(60));
      choices.add(chosen);
    }
    assertThat(choices).hasSizeGreaterThan(15);
  }

  @Test
  void candidatesThatAreNoLongerOfferedAreRemoved() {
    table.offer(at(1, Source.DNS), now);
    table.offer(at(2, Source.BOOTSTRAP), now);
    pass(Source.DNS.ttl().plusSeconds(1));
    assertThat(due()).containsExactly(to(2));
  }

  @Test
  void tableKeepsTheLatestAddressesOfAPeer() {
    PeerId moving = peer("moving");
    for (int i = 1; i <= 12; i++) {
      table.offer(DialCandidate.ofPeer(moving, List.of(place(i)), Source.MDNS), now);
    }
    List<DialCandidate> dials = table.due(connected(), now);
    assertThat(dials).hasSize(1);
    assertThat(dials.getFirst().addresses())
        .hasSize(DialTable.MAX_ADDRESSES)
        .startsWith(place(12), place(11));
  }

  @Test
  void fullTableHasNoDeadline() {
    table = table(1, 1);
    table.offer(at(1, Source.DNS), now);
    peers.add(peer("a"));
    assertThat(due()).isEmpty();
    assertThat(table.nextDue(now)).isEmpty();
  }

  @Test
  void addressIsDialledOnceThoughItIsAlsoKnownByItsPeer() {
    Target byPeer = new Target.ToPeer(peer("a"));
    table.offer(DialCandidate.ofPeer(peer("a"), List.of(place(1), place(9)), Source.KNOWN), now);
    table.offer(at(1, Source.DNS), now);
    assertThat(due()).containsExactly(to(1));
    table.failed(dial(to(1)), now);
    assertThat(due()).containsExactly(byPeer);
  }
}
