package io.grapevine.ledger;

import static io.grapevine.testing.CoordinationSamples.T0;
import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.job;
import static io.grapevine.testing.CoordinationSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.testing.CoordinationSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class RecentWorkTest {
  private static final Duration RUN = Duration.ofMillis(5);

  private final AtomicReference<Instant> now = new AtomicReference<>(T0);
  private final RecentWork work =
      new RecentWork(CoordinationSamples.SELF, Duration.ofMinutes(1), 2, now::get);

  @Test
  void runTimesOfAWorkerAddUp() {
    done(1, 1);
    done(2, 1);
    done(3, 2);
    assertThat(work.of(peer(1))).isEqualTo(RUN.multipliedBy(2));
    assertThat(work.of(peer(2))).isEqualTo(RUN);
    assertThat(work.of(peer(3))).isZero();
  }

  @Test
  void workHalvesWithEachHalfLife() {
    done(1, 1);
    now.set(T0.plusSeconds(120));
    assertThat(work.of(peer(1))).isEqualTo(RUN.dividedBy(4));
    done(2, 1);
    assertThat(work.of(peer(1))).isEqualTo(RUN.plus(RUN.dividedBy(4)));
  }

  @Test
  void conflictingOutcomesDoNotCount() {
    count(succeeded(1, 2), true);
    assertThat(work.of(peer(2))).isZero();
  }

  @Test
  void workerWithoutNewsForTheLongestTimeIsRemoved() {
    done(1, 1);
    done(2, 2);
    done(3, 1);
    done(4, 3);
    assertThat(work.of(peer(1))).isPositive();
    assertThat(work.of(peer(2))).isZero();
    assertThat(work.of(peer(3))).isPositive();
  }

  @Test
  void inventedWorkersDoNotPushOutWorkForThisPeer() {
    done(1, 1);
    for (int i = 2; i < 9; i++) {
      count(elsewhere(succeeded(i, i)), false);
    }
    assertThat(work.of(peer(1))).isEqualTo(RUN);
    assertThat(work.of(peer(8))).isEqualTo(RUN);
    assertThat(work.of(peer(2))).isZero();
  }

  /** The same done for another requester. */
  private static Outcome elsewhere(Outcome outcome) {
    Receipt receipt = Objects.requireNonNull(outcome.receipt());
    return new Outcome(
        outcome.job(),
        outcome.type(),
        outcome.status(),
        peer(77),
        outcome.worker(),
        outcome.attempts(),
        null,
        new Receipt(
            receipt.attempt(),
            peer(77),
            receipt.worker(),
            receipt.result(),
            receipt.usage(),
            receipt.envelope()));
  }

  private void done(int number, int worker) {
    count(succeeded(number, worker), false);
  }

  private void count(Outcome outcome, boolean conflicting) {
    work.count(List.of(new LedgerEntry(1, now.get(), outcome, 1, 0, conflicting)));
  }

  private static Outcome succeeded(int number, int worker) {
    return CoordinationSamples.succeeded(job(number), peer(worker), content("ok"));
  }
}
