package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Delivery;
import io.grapevine.job.JobSpec;
import io.grapevine.job.StartBudget;
import io.grapevine.testing.JobSamples;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RewardTest {
  private static final long REWARD = 5;

  @Test
  void successEarnsTheRewardOfItsQueue() {
    assertThat(running().result(1, 1).outcome().reward()).isEqualTo(REWARD);
    assertThat(JobFixture.running().result(1, 1).outcome().reward()).isZero();
  }

  @Test
  void failedOrCancelledJobEarnsNothing() {
    assertThat(running().workFailed(1, false).outcome().reward()).isZero();
    assertThat(running().cancel().outcome().reward()).isZero();
  }

  private static JobFixture running() {
    JobSpec spec = JobSamples.spec(1, 1, Delivery.AT_LEAST_ONCE);
    JobFixture job = JobFixture.of(spec);
    job.startBudgets.seen(
        Map.of(
            spec.type(),
            new StartBudget(false, null, StartBudget.UNLIMITED, StartBudget.UNLIMITED, REWARD)),
        START);
    return job.award(1).confirmed(1);
  }
}
