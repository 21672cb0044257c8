package io.grapevine.rest.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.JournalException;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import org.junit.jupiter.api.Test;

class LongComputationTest {
  private final LongComputation computation = new LongComputation();

  @Test
  void computationRunsOnAPlatformThread() {
    assertThat(computation.run(() -> Thread.currentThread().isVirtual())).isFalse();
  }

  @Test
  void secondComputationIsRefusedWhileTheFirstRuns() {
    ProblemException refused =
        computation.run(
            () -> {
              try {
                return computation.run(() -> null);
              } catch (ProblemException busy) {
                return busy;
              }
            });

    assertThat(refused.type()).isEqualTo(ProblemType.OVERLOADED);
    assertThat(computation.run(() -> 1)).isEqualTo(1);
  }

  @Test
  void failureOfTheComputationIsThrown() {
    JournalException failure = new JournalException("gone");

    assertThatThrownBy(
            () ->
                computation.run(
                    () -> {
                      throw failure;
                    }))
        .isSameAs(failure);
    assertThat(computation.run(() -> 1)).isEqualTo(1);
  }
}
