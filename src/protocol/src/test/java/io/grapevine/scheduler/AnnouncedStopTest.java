package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Delivery;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobSpec;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A job whose worker has said that it is about to stop. */
class AnnouncedStopTest {
  @ParameterizedTest
  @EnumSource(names = {"CONNECTION_LOST", "HEARTBEATS_MISSED", "DECLINED"})
  void lossCostsNoAttemptAndDoesNotCountTowardsQuarantine(AttemptEnd loss) {
    JobFixture job = lose(running(1, Delivery.AT_LEAST_ONCE).stopAnnounced(1), loss);
    assertThat(job.story()).contains("ended #1 HANDED_BACK", "abandon #1");
    assertThat(job.registry.worker(peer(1)).reliability().failureRate()).isZero();
    assertThat(job.isWaiting()).isTrue();
    assertThat(job.restarted(Duration.ZERO).isWaiting()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"CONNECTION_LOST", "HEARTBEATS_MISSED", "DECLINED"})
  void jobThatRunsAtMostOnceIsNotRepeated(AttemptEnd loss) {
    JobFixture job = lose(running(3, Delivery.AT_MOST_ONCE).stopAnnounced(1), loss);
    assertThat(job.failure().code()).isEqualTo(FailureCode.POSSIBLY_STARTED);
    assertThat(job.story()).isEqualTo(lose(running(3, Delivery.AT_MOST_ONCE), loss).story());
  }

  @ParameterizedTest
  @EnumSource(names = {"CONNECTION_LOST", "HEARTBEATS_MISSED"})
  void waitForTheWorkerIsAsLongAsWithoutAnAnnouncement(AttemptEnd loss) {
    for (int maxAttempts = 1; maxAttempts <= 2; maxAttempts++) {
      assertThat(lose(running(maxAttempts, Delivery.AT_LEAST_ONCE).stopAnnounced(1), loss).now)
          .isEqualTo(lose(running(maxAttempts, Delivery.AT_LEAST_ONCE), loss).now);
    }
  }

  @Test
  void lateResultEndsTheJobAndCancelsTheNextAttempt() {
    JobFixture job =
        lose(running(1, Delivery.AT_LEAST_ONCE).stopAnnounced(1), AttemptEnd.CONNECTION_LOST);
    assertThat(job.award(2).confirmed(2).result(1, 1).lines())
        .contains("ended #2 CANCELLED", "conclude SUCCEEDED", "acknowledge #1");
  }

  @Test
  void failureOfTheWorkStillCostsAnAttempt() {
    JobFixture job = running(1, Delivery.AT_LEAST_ONCE).stopAnnounced(1).workFailed(1, true);
    assertThat(job.story()).contains("ended #1 WORK_FAILED", "conclude FAILED");
  }

  private static JobFixture running(int maxAttempts, Delivery delivery) {
    var options =
        JobSamples.OPTIONS.toBuilder()
            .timeout(Duration.ofDays(1))
            .maxAttempts(maxAttempts)
            .delivery(delivery)
            .build();
    var spec =
        new JobSpec(
            JobSamples.job(1), JobSamples.ECHO, JobSamples.content("1"), options, null, "ada");
    return JobFixture.of(spec).award(1).confirmed(1);
  }

  private static JobFixture lose(JobFixture job, AttemptEnd loss) {
    if (loss != AttemptEnd.HEARTBEATS_MISSED) {
      job.connectionLost(1);
    }
    return loss == AttemptEnd.DECLINED
        ? job.declined(1, DeclineReason.NO_BID)
        : job.untilPatienceEnds();
  }
}
