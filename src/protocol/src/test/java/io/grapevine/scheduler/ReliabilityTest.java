package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptEnd;
import io.grapevine.scheduler.market.Reliability;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReliabilityTest {
  private final Reliability reliability = new Reliability();
  private Instant now = START;

  @ParameterizedTest
  @CsvSource({"0, 3", "0.2, 6", "0.5, 14"})
  void outlierNeedsMoreFailuresBesideAWorkerThatFailsToo(double otherRate, int failures) {
    fail(failures - 1);
    assertThat(reliability.isOutlierComparedTo(otherRate)).isFalse();
    fail(1);
    assertThat(reliability.isOutlierComparedTo(otherRate)).isTrue();
  }

  @Test
  void silentWorkerIsAnOutlierAfterOneFailureButNotBesideAnEqualOne() {
    reliability.failed(job(1), AttemptEnd.HEARTBEATS_MISSED, "", now);
    assertThat(reliability.isOutlierComparedTo(0)).isTrue();
    assertThat(reliability.isOutlierComparedTo(reliability.failureRate())).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"1, false", "10, true"})
  void lossesOfOneCrashCountAsOneFailure(long secondsApart, boolean keepsFailing) {
    for (int loss = 0; loss < 3; loss++) {
      reliability.failed(
          job(1), AttemptEnd.CONNECTION_LOST, "", now.plusSeconds(loss * secondsApart));
    }
    assertThat(reliability.keepsFailing()).isEqualTo(keepsFailing);
  }

  @Test
  void intervalDoublesOnlyWithAFailedTrialAndUpToFiveMinutes() {
    fail(20);
    for (int seconds : List.of(1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300)) {
      assertThat(reliability.nextTrialAt()).isEqualTo(now.plusSeconds(seconds));
      now = reliability.nextTrialAt();
      reliability.beginTrial(now);
      assertThat(reliability.nextTrialAt()).as("while the trial runs").isAfter(now);
      fail(2);
    }
  }

  @Test
  void successEndsTheQuarantineAndResetsTheInterval() {
    fail(3);
    reliability.beginTrial(now);
    fail(1);
    double rate = reliability.failureRate();

    reliability.beginTrial(now);
    reliability.succeeded();

    assertThat(reliability.isOutlierComparedTo(0)).isFalse();
    assertThat(reliability.failureRate()).isLessThan(rate);
    fail(3);
    assertThat(reliability.nextTrialAt()).isEqualTo(now.plusSeconds(1));
  }

  private void fail(int times) {
    for (int count = 0; count < times; count++) {
      reliability.failed(job(1), AttemptEnd.WORK_FAILED, "no encoder", now);
    }
  }
}
