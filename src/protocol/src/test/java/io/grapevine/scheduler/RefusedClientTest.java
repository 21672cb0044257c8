package io.grapevine.scheduler;

import static io.grapevine.scheduler.SchedulerFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Delivery;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A worker that does the jobs of some clients of this requester, and not those of Ben. */
class RefusedClientTest {
  private static final Duration RUN_TIME = Duration.ofMillis(10);

  private final SchedulerFixture fixture = new SchedulerFixture();

  RefusedClientTest() {
    fixture.worker(1, 1, RUN_TIME).refusing("ben");
  }

  @Test
  void refusedClientIsAwardedOnceAndHoldsUpNoOther() {
    submit("ben", 1, 2, 3);
    submit("ada", 4, 5);

    fixture.run(SECOND);
    assertThat(fixture.succeeded()).isEqualTo(2);
    fixture.run(Duration.ofHours(1));

    assertThat(fixture.awards).containsExactly("1 at 1", "4 at 1", "5 at 1");
    Outcome refused = fixture.outcome(3).orElseThrow();
    assertThat(refused.status()).isEqualTo(JobStatus.REFUSED);
    assertThat(String.valueOf(refused.failure())).contains("this client is not allowed");
  }

  private void submit(String client, int... numbers) {
    fixture.client = client;
    for (int number : numbers) {
      JobSpec job = JobSamples.spec(number, 3, Delivery.AT_LEAST_ONCE);
      fixture.submit(new JobSpec(job.id(), job.type(), job.payload(), job.options(), null, client));
    }
  }
}
