package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Priority;
import io.grapevine.job.WaitReason;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.CoordinationSamples;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Jobs that are accepted and have to wait for their turn. One may be under way at once. */
class WaitingJobsTest {
  private static final Duration LIMIT = Duration.ofSeconds(5);

  private final PeerFixture bench =
      new PeerFixture(PeerFixture.bounds(1, Duration.ZERO), setup -> setup);

  @AfterEach
  void stop() {
    bench.close();
  }

  @Test
  void waitingJobStartsWhenAnActiveJobEnds() {
    Job first = active();
    Job second = accepted("a", Priority.NORMAL, null);
    await().atMost(LIMIT).until(() -> waits(second));
    assertThat(bench.peer.store().find(second.id()).orElseThrow().status())
        .isEqualTo(JobStatus.QUEUED);
    assertThat(awards(second.id())).isZero();
    bench.peer.cancel(first.id(), "");
    bench.dialled(peer(2), second);
    await().atMost(LIMIT).until(() -> !waits(second));
    assertThat(bench.peer.snapshot().activeJobs()).isEqualTo(1);
  }

  @Test
  void jobOfAHigherPriorityStartsFirst() {
    Job first = active();
    Job low = accepted("a", Priority.LOW, null);
    Job high = accepted("b", Priority.HIGH, null);
    await().atMost(LIMIT).until(() -> waits(high));
    bench.peer.cancel(first.id(), "");
    bench.dialled(peer(2), high);
    assertThat(awards(low.id())).isZero();
  }

  @Test
  void cancelledWaitingJobIsNeverAwarded() throws InterruptedException {
    active();
    Job waiting = accepted("a", Priority.NORMAL, null);
    assertThat(bench.peer.cancel(waiting.id(), "no need").orElseThrow().tooLate()).isFalse();
    Job over = bench.peer.await(waiting.id(), LIMIT).orElseThrow();
    assertThat(over.status()).isEqualTo(JobStatus.CANCELLED);
    bench.network.sent(Outcome.class, outcome -> outcome.job().equals(waiting.id()));
    assertThat(awards(waiting.id())).isZero();
    await().atMost(LIMIT).until(() -> !waits(waiting));
    assertThat(bench.peer.snapshot().activeJobs()).isEqualTo(1);
  }

  @Test
  void waitingJobExpiresAtItsDeadline() throws InterruptedException {
    active();
    Job waiting = accepted("a", Priority.NORMAL, Duration.ofMillis(50));
    Job over = bench.peer.await(waiting.id(), LIMIT).orElseThrow();
    assertThat(over.status()).isEqualTo(JobStatus.EXPIRED);
    assertThat(over.outcome()).isNotNull();
    assertThat(over.outcome().failure())
        .satisfies(
            failure -> {
              assertThat(failure).isNotNull();
              assertThat(failure.code()).isEqualTo(FailureCode.DEADLINE_EXCEEDED);
            });
    assertThat(awards(waiting.id())).isZero();
  }

  @Test
  void waitingJobTakesNoFreeSlotWhileTheRequesterIsFull() {
    active();
    Job waiting = accepted("a", Priority.NORMAL, null);
    await()
        .atMost(LIMIT)
        .until(
            () ->
                bench
                    .peer
                    .waitReason(waiting.id())
                    .filter(
                        reason ->
                            reason.workers().stream().anyMatch(one -> one.id().equals(peer(2))))
                    .isPresent());
    assertThat(bench.peer.waitReason(waiting.id()))
        .map(WaitReason::cause)
        .contains(WaitReason.Cause.REQUESTER_FULL);
    assertThat(awards(waiting.id())).isZero();
  }

  /** Worker 1 gets a job, and worker 2 has a free slot. */
  private Job active() {
    Job job = accepted("a", Priority.NORMAL, null);
    bench.tell(new AttemptEvent.AwardConfirmed(bench.awardTo(peer(1), job).attempt()));
    bench.bidFrom(peer(2));
    return job;
  }

  private boolean waits(Job job) {
    return bench.peer.waitReason(job.id()).isPresent();
  }

  private long awards(JobId job) {
    return bench.network.all().stream()
        .filter(
            sent -> sent instanceof SchedulerEffect.Dial dial && dial.attempt().job().equals(job))
        .count();
  }

  private Job accepted(String client, Priority priority, @Nullable Duration timeout) {
    if (submit(client, priority, timeout) instanceof Submission.Accepted(Job job)) {
      return job;
    }
    throw new AssertionError("not accepted");
  }

  private Submission submit(String client, Priority priority, @Nullable Duration timeout) {
    JobOptions options = JobOptions.builder().priority(priority).build();
    return bench.peer.submit(
        new JobRequest(
            CoordinationSamples.ECHO,
            content("x"),
            options.toBuilder().timeout(timeout).build(),
            client,
            null));
  }
}
