package io.grapevine.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class IdleHeapTest {
  @Test
  void grownHeapIsCollectedAFewTimesAfterEachBurst() {
    assertThat(decisions(300, 30, 30, 30, 30, 30, 30, 60, 60))
        .containsExactly(false, true, true, true, true, false, false, true);
  }

  @Test
  void heapThatHasNotGrownIsNotCollected() {
    assertThat(decisions(96, 30, 30)).containsOnly(false);
  }

  private static List<Boolean> decisions(long committed, int... cpuSeconds) {
    MemoryUsage usage = new MemoryUsage(96, 30, committed, 1_000);
    try (IdleHeap heap = new IdleHeap()) {
      return IntStream.of(cpuSeconds)
          .mapToObj(cpu -> heap.isCollectionDue(Duration.ofSeconds(cpu), usage))
          .toList();
    }
  }
}
