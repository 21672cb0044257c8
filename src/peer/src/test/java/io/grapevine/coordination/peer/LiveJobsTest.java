package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.LiveJob;
import io.grapevine.coordination.LiveJob.Step;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.CoordinationSamples;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Live jobs of a peer whose other jobs are in a database. */
@Tag("slow")
class LiveJobsTest {
  private final HeldStore store = new HeldStore();
  private final PeerFixture bench =
      new PeerFixture(PeerFixture.bounds(10, Duration.ZERO), setup -> setup.store(store));

  @AfterEach
  void stop() {
    bench.close();
  }

  private Job submit() {
    Submission answer =
        bench.peer.submit(
            new JobRequest(
                CoordinationSamples.ECHO,
                content("hello"),
                JobOptions.builder().delivery(Delivery.LIVE).build(),
                "",
                null));
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job();
  }

  private Step.Over end(Job job) throws InterruptedException {
    try (LiveJob live = bench.peer.follow(job.id())) {
      return (Step.Over) live.next(Duration.ofSeconds(10)).orElseThrow();
    }
  }

  @Test
  void liveJobNeedsNoDatabase() throws InterruptedException {
    Job job = submit();
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    store.ownership().lost();
    submit();
    bench.deliver(dial, content("result"));
    Step.Over over = end(job);
    assertThat(over.job().status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(over.result()).isEqualTo(content("result"));
  }

  @Test
  void clientsDoNotWaitForAPeerThatStops() throws InterruptedException {
    Job running = submit();
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), running);
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    bench.network.sent(SchedulerEffect.SendPayload.class);
    Job withoutAWorker = submit();
    bench.peer.drain();
    assertThat(end(running).job().status().isFinal()).isFalse();
    assertThat(end(withoutAWorker).job().status().isFinal()).isFalse();
    assertThat(bench.peer.store().find(withoutAWorker.id()).orElseThrow().status())
        .isEqualTo(JobStatus.CANCELLED);
  }

  @Test
  void liveJobThatIsBrokenByADefectEnds() throws InterruptedException {
    Job job = submit();
    bench.network.onSend(
        sending -> {
          if (sending instanceof SchedulerEffect.Dial) {
            throw new IllegalStateException("broken on purpose");
          }
        });
    bench.bidFrom(peer(1));
    assertThat(end(job).job().status()).isEqualTo(JobStatus.FAILED);
  }
}
