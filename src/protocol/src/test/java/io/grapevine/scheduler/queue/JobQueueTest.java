package io.grapevine.scheduler.queue;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Priority;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class JobQueueTest {
  private static final Duration LEAST = Duration.ofSeconds(1);

  /** Two active jobs with 100 bytes, and for each priority one that waits, with 40 bytes. */
  private final JobQueue queue = new JobQueue(new JobQueueLimits(2, 100, 1, 40), Set.of());

  @Test
  void activeAndWaitingJobsAreLimited() {
    assertThat(submit(1, Priority.NORMAL, 1)).isTrue();
    assertThat(submit(2, Priority.NORMAL, 1)).isTrue();
    assertThat(submit(3, Priority.NORMAL, 1)).as("waits").isTrue();
    assertThat(submit(4, Priority.NORMAL, 1)).as("one above the limit").isFalse();
    assertThat(submit(5, Priority.LOW, 1)).as("waits in its own priority").isTrue();
    assertThat(startAll()).hasSize(2);
    assertThat(queue.active()).isEqualTo(2);
    assertThat(queue.size()).isEqualTo(4);
  }

  @Test
  void jobsCountFromTheirEntry() {
    for (int number = 1; number <= 3; number++) {
      assertThat(queue.enter(spec(number, Priority.NORMAL, 1), "c")).isTrue();
    }
    assertThat(queue.enter(spec(4, Priority.NORMAL, 1), "c")).isFalse();
    assertThat(queue.fairQueue().next()).as("none is written yet").isEmpty();
    assertThat(queue.over(job(3), START)).as("it could not be written").contains("c");
    assertThat(queue.enter(spec(5, Priority.NORMAL, 1), "c")).isTrue();
  }

  @Test
  void endedJobMakesRoomForTheNext() {
    for (int number = 1; number <= 3; number++) {
      submit(number, Priority.NORMAL, 1);
    }
    startAll();
    assertThat(queue.over(job(1), START)).contains("c");
    assertThat(queue.over(job(1), START)).isEmpty();
    assertThat(startAll()).containsExactly(job(3));
  }

  @Test
  void bytesOfActiveAndWaitingJobsAreLimited() {
    assertThat(submit(1, Priority.NORMAL, 90)).isTrue();
    assertThat(submit(2, Priority.NORMAL, 41)).as("too large to wait").isFalse();
    assertThat(submit(3, Priority.NORMAL, 40)).isTrue();
    assertThat(startAll()).as("the second place is too small").containsExactly(job(1));
    queue.over(job(1), START);
    assertThat(startAll()).containsExactly(job(3));
  }

  @Test
  void jobThatWasActiveMayStartAgain() {
    submit(1, Priority.NORMAL, 1);
    submit(2, Priority.NORMAL, 1);
    startAll();
    await(1, 1);
    assertThat(queue.mayStart(job(1))).isTrue();
  }

  @Test
  void batchUsesNoRoomOfJobsButItsSharesDo() {
    JobSpec batch = batch(9);
    assertThat(queue.enter(batch, "c")).isTrue();
    queue.await(batch.id(), KindQueue.of(batch, Set.of()), 1_000);
    assertThat(queue.active()).isZero();
    for (int share = 1; share <= 2; share++) {
      assertThat(queue.mayStart(batch.id())).isTrue();
      queue.start(batch.id());
      queue.resume(spec(share, Priority.NORMAL, 1));
      queue.start(job(share));
      queue.await(batch.id(), KindQueue.of(batch, Set.of()), 1_000);
    }
    assertThat(queue.mayStart(batch.id())).as("two jobs are active").isFalse();
  }

  @Test
  void batchTakesTurnsWithJobsOfOthers() {
    JobQueue large = new JobQueue(new JobQueueLimits(100, 10_000, 100, 10_000), Set.of());
    JobSpec batch = batch(9);
    large.enter(batch, "batch");
    large.await(batch.id(), KindQueue.of(batch, Set.of()), 1_000);
    for (int number = 1; number <= 3; number++) {
      JobSpec job = spec(number, Priority.NORMAL, 1);
      large.enter(job, "other");
      large.await(job.id(), KindQueue.of(job, Set.of()), 1);
    }
    List<JobId> turns = new ArrayList<>();
    for (int turn = 0; turn < 6; turn++) {
      JobId next = large.fairQueue().next().orElseThrow();
      turns.add(next);
      large.start(next);
      if (next.equals(batch.id())) {
        large.await(next, KindQueue.of(batch, Set.of()), 1_000);
      }
    }
    assertThat(turns).containsExactly(job(9), job(1), job(2), job(9), job(3), job(9));
  }

  @Test
  void resumedJobsAreAcceptedAboveTheLimits() {
    for (int number = 1; number <= 3; number++) {
      queue.resume(spec(number, Priority.NORMAL, 90));
      queue.start(job(number));
    }
    queue.resume(spec(4, Priority.LOW, 90));
    await(4, 90);
    assertThat(queue.active()).isEqualTo(3);
    assertThat(startAll()).isEmpty();
    for (int number = 1; number <= 3; number++) {
      assertThat(queue.over(job(number), START)).as("its client is unknown").isEmpty();
    }
    assertThat(startAll()).containsExactly(job(4));
  }

  @Test
  void retryAfterFollowsTheRateAtWhichJobsEnd() {
    JobQueue large = new JobQueue(new JobQueueLimits(10, 100, 1_000, 1_000), Set.of());
    assertThat(large.retryAfter(START)).as("nothing is known").isEqualTo(LEAST);
    for (int number = 0; number < 110; number++) {
      assertThat(large.enter(spec(number, Priority.NORMAL, 0), "c")).isTrue();
    }
    for (int number = 0; number < 12; number++) {
      large.start(job(number));
    }
    large.over(job(0), START);
    large.over(job(1), START.plusSeconds(2));
    // 98 wait, of which a tenth is 9. With the one that asks that is 10, at one per second.
    assertThat(large.retryAfter(START.plusSeconds(2))).isEqualTo(Duration.ofSeconds(10));
    assertThat(large.retryAfter(START.plusSeconds(999))).isEqualTo(JobQueueLimits.RETRY_AFTER_MAX);
  }

  private boolean submit(int number, Priority priority, int size) {
    boolean isEntered = queue.enter(spec(number, priority, size), "c");
    if (isEntered) {
      await(number, size);
    }
    return isEntered;
  }

  private void await(int number, int size) {
    queue.await(job(number), KindQueue.of(spec(number, Priority.NORMAL, size), Set.of()), 1);
  }

  /** Starts all jobs that may start. */
  private List<JobId> startAll() {
    List<JobId> started = new ArrayList<>();
    Optional<JobId> next = queue.fairQueue().next();
    while (next.isPresent() && queue.mayStart(next.get())) {
      queue.start(next.get());
      started.add(next.get());
      next = queue.fairQueue().next();
    }
    return started;
  }

  private static JobSpec batch(int number) {
    return spec(number, Priority.NORMAL, 1, job(number));
  }

  private static JobSpec spec(int number, Priority priority, int size) {
    return spec(number, priority, size, null);
  }

  private static JobSpec spec(int number, Priority priority, int size, @Nullable JobId batch) {
    return new JobSpec(
        job(number),
        ECHO,
        Content.of("text/plain", new byte[size]),
        JobSamples.OPTIONS.toBuilder().priority(priority).build(),
        batch,
        "ada");
  }
}
