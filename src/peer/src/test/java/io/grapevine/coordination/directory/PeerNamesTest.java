package io.grapevine.coordination.directory;

import static io.grapevine.testing.CoordinationSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PeerNamesTest {
  private final Kept kept = new Kept();
  private final PeerNames names = new PeerNames(peer(0), "me", kept);

  @Test
  void labelOfAUniqueNameIsTheName() {
    names.heard(peer(1), "gpu-box", null);
    assertThat(names.label(peer(1))).isEqualTo("gpu-box");

    names.heard(peer(2), "gpu-box", null);
    assertThat(names.label(peer(1)))
        .isEqualTo("gpu-box (" + peer(1).toShortString() + ")")
        .isNotEqualTo(names.label(peer(2)));

    names.heard(peer(2), "laptop", null);
    assertThat(names.label(peer(1))).isEqualTo("gpu-box");
  }

  @Test
  void labelOfAnUnknownPeerIsTheEndOfItsId() {
    names.heard(peer(1), "", null);
    assertThat(names.label(peer(1))).isEqualTo(peer(1).toShortString());
  }

  @Test
  void restartKeepsTheNamesOfPeersThatAreOff() {
    names.heard(peer(1), "gpu-box", null);

    PeerNames restarted = new PeerNames(peer(0), "me", kept);
    assertThat(restarted.find(peer(1))).contains("gpu-box");
    assertThat(restarted.peersNamed("gpu-box")).containsExactly(peer(1));
  }

  @Test
  void reinstalledMachineKeepsItsUniqueName() {
    names.heard(peer(1), "gpu-box", null);
    PeerNames restarted = new PeerNames(peer(0), "me", kept);
    restarted.heard(peer(2), "gpu-box", null);

    assertThat(restarted.label(peer(2))).isEqualTo("gpu-box");
    assertThat(restarted.label(peer(1))).isEqualTo("gpu-box (" + peer(1).toShortString() + ")");
    assertThat(restarted.peersNamed("gpu-box")).containsExactly(peer(2));
  }

  @Test
  void unchangedNameIsWrittenOnce() {
    names.heard(peer(1), "gpu-box", null);
    names.heard(peer(1), "gpu-box", null);
    assertThat(kept.writes).as("the own name and this one").isEqualTo(2);
  }

  @Test
  void timeLastSeenIsWrittenSeldomAndSurvivesARestart() {
    Instant start = Instant.parse("2026-03-01T12:00:00Z");
    for (int minute = 0; minute <= 15; minute++) {
      names.heard(peer(1), "laptop", start.plusSeconds(60L * minute));
    }
    assertThat(kept.writes).as("the own name, minute 0 and minute 11").isEqualTo(3);

    names.store(peer(1));

    assertThat(new PeerNames(peer(0), "me", kept).lastSeen(peer(1)))
        .contains(start.plusSeconds(900));
  }

  @Test
  void peerThatWasSilentLongestIsRemovedAboveTheLimitButNeverThisOne() {
    for (int number = 1; number <= PeerNames.MAX_SIZE; number++) {
      names.heard(peer(number), "host-" + number, null);
    }
    assertThat(names.find(peer(0))).contains("me");
    assertThat(names.find(peer(1))).isEmpty();
    assertThat(names.find(peer(2))).contains("host-2");
    assertThat(names.peersNamed("host-1")).isEmpty();
    assertThat(kept.names).hasSize(PeerNames.MAX_SIZE).doesNotContainKey(peer(1));
  }

  @Test
  void departedPeersAreStillNamedAndDisplaceOnlyEachOther() {
    names.heard(peer(2 * PeerNames.MAX_SIZE), "laptop", null);
    for (int number = 1; number <= PeerNames.MAX_SIZE + 1; number++) {
      names.heard(peer(number), "pod", null);
      names.departed(peer(number));
    }
    assertThat(names.find(peer(1))).isEmpty();
    assertThat(names.find(peer(2))).contains("pod");
    assertThat(names.peersNamed("pod")).isEmpty();
    assertThat(names.peersNamed("laptop")).hasSize(1);
    assertThat(kept.names).hasSize(PeerNames.MAX_SIZE + 2).doesNotContainKey(peer(1));
  }

  @Test
  void departedPeerThatComesBackIsListedAgain() {
    names.heard(peer(1), "pod", null);
    names.departed(peer(1));
    names.heard(peer(1), "pod", null);

    assertThat(new PeerNames(peer(0), "me", kept).peersNamed("pod")).containsExactly(peer(1));
  }

  @Test
  void bidSetsAPoolOnlyWhileNoneIsKnown() {
    int before = kept.writes;
    for (String pool : List.of("gpus", "other", "", "gpus", "third")) {
      names.heardBid(peer(1), Attributes.of(pool.isEmpty() ? Map.of() : Map.of("pool", pool)));
    }
    assertThat(names.poolOf(peer(1))).isEqualTo("gpus");
    assertThat(kept.writes).isEqualTo(before + 1);

    names.heardAttributes(peer(1), Attributes.of(Map.of("pool", "other")));

    assertThat(names.poolOf(peer(1))).isEqualTo("other");
  }

  /** A store in memory. */
  private static final class Kept implements PeerNames.Archive {
    private final Map<PeerId, PeerNames.Entry> names = new LinkedHashMap<>();
    private int writes;

    @Override
    public Map<PeerId, PeerNames.Entry> load() {
      return Map.copyOf(names);
    }

    @Override
    public Optional<String> find(PeerId peer) {
      return Optional.ofNullable(names.get(peer)).map(PeerNames.Entry::name);
    }

    @Override
    public void keep(PeerId peer, PeerNames.Entry entry) {
      writes++;
      names.put(peer, entry);
    }

    @Override
    public Map<PeerId, String> loadPools() {
      return Map.of();
    }

    @Override
    public void keepPool(PeerId peer, String pool) {
      writes++;
    }

    @Override
    public void remove(PeerId peer) {
      names.remove(peer);
    }
  }
}
