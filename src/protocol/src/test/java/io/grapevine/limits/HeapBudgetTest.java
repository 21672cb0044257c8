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
  void reservationIsRefusedUntilOtherReservationsReleaseTheirMemory() {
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
      assertThat(body.tryGrowTo(4_000)).isTrue();

      assertThat(body.tryGrowTo(MB)).isFalse();
    }
    budget.reserve(10 * MB).close();
  }

  @Test
  void largeBodiesLeaveMemoryForSmallerOnes() {
    try (var large = budget.reserve(0)) {
      assertThat(large.tryGrowTo(6 * MB)).isTrue();
      assertThat(budget.reserve(0).tryGrowTo(2 * MB)).isFalse();
      budget.reserve(4 * MB).close();
    }
  }

  @Test
  void reservationAboveTheBudgetIsRefusedPermanentlyUnlessItIsCapped() {
    assertThatExceptionOfType(NoMemoryException.class)
        .isThrownBy(() -> budget.reserve(11 * MB))
        .withMessageContaining("needs 11 MB")
        .satisfies(none -> assertThat(none.isTemporary()).isFalse());
    budget.reserveAtMost(11 * MB).close();
  }
}
