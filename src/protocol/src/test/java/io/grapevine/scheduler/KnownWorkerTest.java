package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.TOKEN;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.message.Bid;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.Reliability;
import io.grapevine.scheduler.market.Slot;
import io.grapevine.scheduler.market.Stopwatch;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class KnownWorkerTest {
  private final KnownWorker worker = new KnownWorker(peer(1), new Reliability());

  @Test
  void laterBidReplacesTheEarlierOne() {
    worker.received(SchedulerFixture.bid(1, 1, 4), JobSamples.SLOT_ORIGIN, START);
    worker.received(SchedulerFixture.bid(2, 1, 3), JobSamples.SLOT_ORIGIN, START);
    assertThat(worker.free(START)).isEqualTo(3);
  }

  @Test
  void slotEndsALittleBeforeItsTime() {
    worker.received(SchedulerFixture.bid(1, 1, 1), JobSamples.SLOT_ORIGIN, START);
    assertThat(worker.free(START.plusMillis(2_899))).isEqualTo(1);
    assertThat(worker.free(START.plusMillis(2_900))).isZero();
  }

  @Test
  void slotOfAnUnsentAwardReturnsWithItsOldExpiry() {
    worker.received(SchedulerFixture.bid(1, 1, 1), JobSamples.SLOT_ORIGIN, START);
    worker.ended(TOKEN, worker.take(TOKEN), Duration.ZERO, START.plusSeconds(2));
    assertThat(worker.free(START.plusSeconds(2))).isOne();
    assertThat(worker.free(START.plusSeconds(3))).isZero();
  }

  @Test
  void endedAttemptFreesItsSlotIfTheWorkerHoldsIt() {
    for (Duration heldFor : List.of(Duration.ZERO, Duration.ofSeconds(3))) {
      worker.received(SchedulerFixture.bid(1, 1, 1), JobSamples.SLOT_ORIGIN, START);
      Slot slot = worker.take(TOKEN);
      worker.sent(TOKEN);
      assertThat(worker.free(START)).isZero();
      Instant end = START.plusSeconds(2);
      worker.ended(TOKEN, slot, heldFor, end);
      assertThat(worker.free(end)).isEqualTo(heldFor.isZero() ? 0 : 1);
    }
  }

  @Test
  void bidThatCrossedAnAwardDoesNotGrantItsSlotAgain() {
    worker.started(TOKEN, new Stopwatch(worker.speed(), START));
    worker.received(bidWithTwoSlots(0), JobSamples.SLOT_ORIGIN, START);
    assertThat(worker.free(START)).isEqualTo(1);
    worker.received(bidWithTwoSlots(1), JobSamples.SLOT_ORIGIN, START);
    assertThat(worker.free(START)).isEqualTo(2);
  }

  private static Bid bidWithTwoSlots(int inUse) {
    return new Bid(
        1,
        peer(1),
        new ReservationId(1),
        2,
        inUse,
        Duration.ofSeconds(3),
        1,
        new Load(inUse, 2, 4, 0, 0),
        null,
        Attributes.NONE,
        null);
  }

  @Test
  void loadInAHistoryCountsTheAwardsSinceTheBid() {
    worker.received(bidWithTwoSlots(0), JobSamples.SLOT_ORIGIN, START);
    worker.take(TOKEN);
    worker.sent(TOKEN);
    worker.started(TOKEN, new Stopwatch(worker.speed(), START));
    assertThat(worker.scored(true, 0, START).load()).isEqualTo(new Load(1, 1, 4, 0, 0));
  }

  @Test
  void expectedTimeGrowsWhileARunIsOverdue() {
    worker.started(TOKEN, new Stopwatch(worker.speed(), START));
    assertThat(worker.expectedSeconds(2, START.plusSeconds(1))).isEqualTo(2);
    assertThat(worker.expectedSeconds(2, START.plusSeconds(7))).isEqualTo(7);
  }
}
