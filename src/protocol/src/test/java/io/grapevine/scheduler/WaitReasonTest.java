package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.spec;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Delivery;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WaitReason.AwaitedWorker;
import io.grapevine.job.WaitReason.Cause;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class WaitReasonTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final SchedulerFixture fixture = new SchedulerFixture();

  @Test
  void busyWorkerHasAnExpectedEndAfterItsFirstResult() {
    fixture.worker(1, 1, Duration.ofSeconds(10));
    fixture.submit(1, 2, 3);
    fixture.run(Duration.ofSeconds(4));
    assertThat(reason(3).cause()).isEqualTo(Cause.BUSY);
    assertThat(reason(3).workers()).containsExactly(new AwaitedWorker(peer(1), null));

    fixture.run(Duration.ofSeconds(10));
    assertThat(reason(3).workers().getFirst().freeIn()).isCloseTo(Duration.ofSeconds(6), SECOND);
  }

  @Test
  void jobThatLeavesASlowWorkerFreeWaitsForTheFastOne() {
    fixture.worker(1, 1, Duration.ofSeconds(2));
    fixture.worker(2, 1, Duration.ofSeconds(30));
    fixture.submit(1, 2);
    fixture.run(Duration.ofSeconds(31));
    fixture.submit(3, 4);
    fixture.run(SECOND);
    assertThat(reason(4).cause()).isEqualTo(Cause.BETTER_WORKER);
    assertThat(reason(4).workers()).extracting(AwaitedWorker::id).containsExactly(peer(1));
  }

  @Test
  void payloadThatIsTooLargeIsTheReasonOfTheWaitAndOfTheFailure() {
    fixture.worker(1, 1, SECOND);
    JobSpec plain = spec(1, 3, Delivery.AT_LEAST_ONCE);
    fixture.submit(
        new JobSpec(
            plain.id(),
            plain.type(),
            content("x".repeat(9 << 20)),
            plain.options().toBuilder().maxAttempts(3).build(),
            null,
            "ada"));
    fixture.run(SECOND);
    assertThat(reason(1).cause()).isEqualTo(Cause.TOO_LARGE);

    fixture.run(plain.timeout());
    assertThat(Objects.requireNonNull(fixture.outcome(1).orElseThrow().failure()).detail())
        .contains("grapevine.worker.max-payload-size allows 8388608");
  }

  @Test
  void refusalIsForgottenWhenItsWorkerIsGone() {
    fixture.submit(1);
    Refusal refusal =
        new Refusal(fixture.offers.getLast().id(), peer(1), RefusalReason.SHUTTING_DOWN, "");
    fixture.handle(new SchedulerEvent.RefusalReceived(refusal));
    assertThat(reason(1).refusals()).containsExactly(refusal);

    fixture.handle(new SchedulerEvent.Disconnected(peer(1)));
    assertThat(reason(1).refusals()).isEmpty();
  }

  private WaitReason reason(int job) {
    return fixture.waitReason(job).orElseThrow();
  }
}
