package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Delivery;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A lost connection is not a lost job. */
class ReconnectTest {
  @Test
  void workerIsDialledAgainAndKeepsTheJob() {
    JobFixture fixture = JobFixture.running().connectionLost(1);
    assertThat(fixture.lines()).containsExactly("dial #1 worker 1");
    assertThat(fixture.confirmed(1).lines()).containsExactly("payload #1");
    assertThat(fixture.result(1, 1).outcome().attempts()).isEqualTo(1);
  }

  @Test
  void jobWaitsForAnotherSlotIfTheWorkerDoesNotKnowIt() {
    JobFixture fixture = JobFixture.running().connectionLost(1).declined(1, DeclineReason.NO_BID);
    assertThat(fixture.lines()).containsExactly("ended #1 DECLINED");
    assertThat(fixture.history().getLast())
        .hasFieldOrPropertyWithValue("detail", "the worker may have restarted");
    assertThat(fixture.isWaiting()).isTrue();
  }

  @Test
  void searchIsNeverLongerThanTheLease() {
    JobFixture fixture = JobFixture.running();
    fixture.now = fixture.now.plusMillis(4_800);
    fixture.connectionLost(1);
    assertThat(fixture.attempts.nextDeadline()).contains(fixture.now.plusMillis(200));
    assertThat(fixture.whenDue().award(2).lines()).contains("ended #1 CONNECTION_LOST");
  }

  /** The timer is late: the event comes when the worker should be given up already. */
  @Test
  void jobWaitsForAnotherSlotAtOnceAfterTheLease() {
    JobFixture fixture = JobFixture.running();
    fixture.now = fixture.now.plus(fixture.config.lease()).plusMillis(4);
    assertThat(fixture.connectionLost(1).award(2).lines())
        .containsSubsequence("ended #1 CONNECTION_LOST", "abandon #1");
  }

  @Test
  void atMostOnceJobSurvivesAWorkerThatIsLateWithItsHeartbeats() {
    JobFixture fixture = JobFixture.of(3, Delivery.AT_MOST_ONCE).award(1).confirmed(1);

    fixture.after(fixture.config.lease().multipliedBy(2));

    assertThat(fixture.result(1, 1).outcome().failure()).isNull();
  }

  @Test
  void workerThatIsHeardOnOtherAttemptsMayBeSilentForFourLeases() {
    JobFixture fixture = JobFixture.running();
    while (!fixture.wantsSlot()) {
      fixture.registry.worker(JobSamples.peer(1)).recordActivity(fixture.now.plusSeconds(1));
      fixture.whenDue();
    }

    assertThat(fixture.now).isEqualTo(START.plus(fixture.config.lease().multipliedBy(4)));
  }

  @Test
  void requesterThatWasAsleepAsksForTheResultFirst() {
    JobFixture fixture = JobFixture.of(3, Delivery.AT_MOST_ONCE).award(1).confirmed(1);

    assertThat(fixture.after(Duration.ofHours(8)).lines()).containsExactly("dial #1 worker 1");
    assertThat(fixture.confirmed(1).result(1, 1).outcome().failure()).isNull();
  }

  @Test
  void requesterThatSleptSlightlyLongerThanTheLeaseRedialsItsWorker() {
    JobFixture fixture = JobFixture.running();

    assertThat(fixture.after(fixture.config.lease().plusSeconds(3)).lines())
        .containsExactly("dial #1 worker 1");
  }

  @Test
  void requesterThatWakesUpToABrokenConnectionRedialsItsWorker() {
    JobFixture fixture = JobFixture.running();
    fixture.now = fixture.now.plus(Duration.ofHours(8));

    assertThat(fixture.connectionLost(1).lines()).containsExactly("dial #1 worker 1");
  }

  @Test
  void workerThatBreaksTheConnectionAgainAndAgainIsGivenUp() {
    JobFixture fixture = JobFixture.running();
    int restored = 0;
    while (fixture.connectionLost(1).attempts.hasWorker()) {
      if (!fixture.lines().contains("dial #1 worker 1")) {
        fixture.whenDue();
      }
      fixture.confirmed(1);
      restored++;
    }
    assertThat(restored).isBetween(2, ReconnectPolicy.MAX_IN_A_ROW);
    assertThat(fixture.isWaiting()).isTrue();
  }

  @Test
  void cancellationEndsTheSearch() {
    assertThat(JobFixture.running().connectionLost(1).cancel().lines())
        .containsExactly("ended #1 CANCELLED", "conclude CANCELLED", "abandon #1");
  }
}
