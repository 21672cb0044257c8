package io.grapevine.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.grapevine.limits.HeapBudget.NoMemoryException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class HeapBudgetTest {
  private static final int MB = 1 << 20;

  private final HeapBudget budget = new HeapBudget(10 * MB, Duration.ZERO);

  @Test
  void closedReservationDoesNotGrow() {
    HeapBudget.Reserved memory = budget.reserve(0);
    memory.close();

    assertThat(memory.tryGrowTo(MB)).isFalse();
  }

  @Test
  void memoryThatOthersHaveIsRefusedUntilTheyClose() {
    try (var _ = budget.reserve(6 * MB)) {
      budget.reserve(4 * MB).close();
      assertThatExceptionOfType(NoMemoryException.class)
          .isThrownBy(() -> budget.reserve(5 * MB))
          .satisfies(none -> assertThat(none.isTemporary()).isTrue());
    }
    budget.reserve(10 * MB).close();
  }

  @Test
  void smallBodyPassesWhileOthersHaveAllMemory() {
    try (var _ = budget.reserve(10 * MB);
        HeapBudget.Reserved body = budget.reserve(0)) {
      body.growTo(4_000);

      assertThatExceptionOfType(NoMemoryException.class).isThrownBy(() -> body.growTo(MB));
    }
    budget.reserve(10 * MB).close();
  }

  @Test
  void largeBodiesLeaveRoomForSmallerOnes() {
    try (var _ = budget.reserve(0).growTo(6 * MB)) {
      assertThatExceptionOfType(NoMemoryException.class)
          .isThrownBy(() -> budget.reserve(0).growTo(2 * MB));
      budget.reserve(4 * MB).close();
    }
  }

  @Test
  void moreThanTheBudgetIsRefusedForGoodUnlessItMayRunAlone() {
    assertThatExceptionOfType(NoMemoryException.class)
        .isThrownBy(() -> budget.reserve(11 * MB))
        .withMessageContaining("needs 11 MB")
        .satisfies(none -> assertThat(none.isTemporary()).isFalse());
    budget.reserveAtMost(11 * MB).close();
  }
}
