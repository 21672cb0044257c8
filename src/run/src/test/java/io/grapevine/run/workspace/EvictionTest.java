package io.grapevine.run.workspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.workspace.Eviction.Candidate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class EvictionTest {
  private static final Instant NOW = Instant.parse("2026-01-31T00:00:00Z");

  @Test
  void leastRecentlyUsedIdleFolderGoesFirst() {
    assertThat(next(null, idle("ada/new", 10, 1), idle("ada/old", 10, 2), busy("ada/run", 10)))
        .contains("ada/old");
  }

  @Test
  void borrowerAboveItsShareLosesAFolderBeforeOthersDo() {
    for (String asker : List.of("ada", "bob")) {
      assertThat(next(asker, idle("ada/a", 80, 1), idle("bob/b", 10, 2))).contains("ada/a");
    }
  }

  @Test
  void borrowerAboveItsShareEvictsOnlyStaleFoldersOfOthers() {
    assertThat(next("ada", busy("ada/run", 80), idle("bob/b", 10, 2))).isEmpty();
    assertThat(next("ada", busy("ada/run", 80), idle("bob/b", 10, 8))).contains("bob/b");
  }

  @Test
  void machineItselfMayEvictEveryIdleFolder() {
    assertThat(next(null, busy("ada/run", 80), idle("bob/b", 10, 2))).contains("bob/b");
  }

  @Test
  void borrowerGetsNoFurtherShareByNamingFurtherClients() {
    PeerId ada = PeerId.ofPublicKey(new byte[] {1});
    PeerId bob = PeerId.ofPublicKey(new byte[] {2});

    assertThat(WorkFolders.borrowerOf(WorkFolders.nameOf(ada, "admin")))
        .isEqualTo(WorkFolders.borrowerOf(WorkFolders.nameOf(ada, "guest")))
        .isNotEqualTo(WorkFolders.borrowerOf(WorkFolders.nameOf(bob, "admin")));
  }

  private static Optional<String> next(@Nullable String asker, Candidate... all) {
    return Eviction.next(List.of(all), 10, asker, 20, NOW).map(Candidate::name);
  }

  private static Candidate idle(String name, long bytes, int days) {
    Instant usedAt = NOW.minus(Duration.ofDays(days));
    return new Candidate(name, name.split("/", -1)[0], bytes, usedAt, false);
  }

  private static Candidate busy(String name, long bytes) {
    return new Candidate(name, name.split("/", -1)[0], bytes, Instant.EPOCH, true);
  }
}
