package io.grapevine.libp2p.discovery;

import static io.grapevine.libp2p.discovery.Strangers.ECHO;
import static io.grapevine.libp2p.discovery.Strangers.at;
import static io.grapevine.libp2p.discovery.Strangers.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.Randomised;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A thousand honest peers that all announce themselves every ten seconds, and at first are
 * connected only with the first of them. Each gets all announcements. Virtual time; dials take
 * none.
 */
@Tag("nightly")
class LargeNetworkTest {
  private static final int PEERS = 1_000;
  private static final int WORKERS = 900;
  private static final int SECONDS = 30;
  private static final int ANNOUNCED_EVERY = 10;
  private static final int LOOKS_EVERY = 2;

  private final List<DialTable> candidates = new ArrayList<>();
  private final List<DialCandidate> said = new ArrayList<>();
  private final Map<PeerId, Integer> numbers = new LinkedHashMap<>();

  /** Whom each is connected with; true where it has dialled. */
  private final List<Map<PeerId, Boolean>> connected = new ArrayList<>();

  private final int[][] dials = new int[SECONDS][PEERS];
  private Instant now = Instant.EPOCH.plus(Duration.ofDays(1));

  @Test
  void largeNetworkHasNeitherAStormOfDialsNorAFullMesh() {
    Randomised.runs(1)
        .check(
            random -> {
              begin(random);
              for (int second = 0; second < SECONDS; second++) {
                tick(second, random);
              }
              judge();
            });
  }

  private void begin(RandomGenerator random) {
    for (int i = 0; i < PEERS; i++) {
      said.add(i < WORKERS ? at(i + 1, ECHO) : at(i + 1));
      numbers.put(peer(i + 1), i);
      candidates.add(new DialTable(peer(i + 1), 320, Randomised.ofSeed(random.nextLong())));
      connected.add(new LinkedHashMap<>());
    }
    for (int i = 1; i < PEERS; i++) {
      connect(i, 0);
    }
  }

  private void connect(int dialler, int other) {
    connected.get(dialler).put(Strangers.idOf(said.get(other)), true);
    connected.get(other).putIfAbsent(Strangers.idOf(said.get(dialler)), false);
  }

  private void tick(int second, RandomGenerator random) {
    for (int i = second % ANNOUNCED_EVERY; i < PEERS; i += ANNOUNCED_EVERY) {
      for (DialTable one : candidates) {
        one.offer(said.get(i), now);
      }
    }
    List<Integer> order = new ArrayList<>(numbers.values());
    Collections.shuffle(order, new Random(random.nextLong()));
    for (int i : order) {
      if (i % LOOKS_EVERY != second % LOOKS_EVERY) {
        continue;
      }
      for (DialCandidate dial : candidates.get(i).due(around(i), now)) {
        dials[second][i]++;
        connect(i, numbers.getOrDefault(Strangers.idOf(dial), -1));
        candidates.get(i).succeeded(dial, Strangers.idOf(dial), now);
      }
    }
    now = now.plusSeconds(1);
  }

  private DialTable.Connected around(int of) {
    Set<PeerId> workers = new LinkedHashSet<>();
    for (PeerId peer : connected.get(of).keySet()) {
      if (numbers.getOrDefault(peer, PEERS) < WORKERS) {
        workers.add(peer);
      }
    }
    Map<String, Set<PeerId>> served = Map.of(ECHO, workers);
    return new DialTable.Connected(connected.get(of), Set.of(), served);
  }

  private void judge() {
    for (int i = 1; i < PEERS; i++) {
      assertThat(workersOf(i))
          .as("workers of peer %d", i)
          .isGreaterThanOrEqualTo(DialTable.SUBSCRIBERS_WANTED);
      assertThat(dialsOf(i, 0, SECONDS)).as("dials of peer %d", i).isLessThanOrEqualTo(12);
      assertThat(dialsOf(i, SECONDS / 2, SECONDS)).as("dials once all peers are known").isZero();
    }
    assertThat(dialsOf(0, 0, SECONDS)).as("dials of the crowded first one").isZero();
    assertThat(connected.stream().skip(1).mapToInt(Map::size).max().orElseThrow())
        .as("connections of the peer that has most")
        .isLessThan(80);
  }

  private int dialsOf(int peer, int from, int to) {
    int sum = 0;
    for (int second = from; second < to; second++) {
      sum += dials[second][peer];
    }
    return sum;
  }

  private long workersOf(int peer) {
    return connected.get(peer).keySet().stream()
        .filter(other -> numbers.getOrDefault(other, PEERS) < WORKERS)
        .count();
  }
}
