package io.grapevine.scheduler.queue;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.testing.JobSamples;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class JobQueueTest {
  private static final List<Kind> KINDS = List.of(new Kind(ECHO, List.of()));

  /** Two active jobs with 100 bytes, and four that wait, with 200 bytes. */
  private final JobQueue queue = new JobQueue(new JobQueueLimits(2, 100, 4, 200));

  @Test
  void activeAndWaitingJobsAreLimited() {
    for (int number = 1; number <= 4; number++) {
      assertThat(submit(number, 1)).isTrue();
    }
    assertThat(submit(5, 1)).as("one above the limit").isFalse();
    assertThat(startAll()).hasSize(2);
    assertThat(queue.active()).isEqualTo(2);
    assertThat(queue.size()).isEqualTo(4);
    assertThat(submit(5, 1)).as("an active job does not wait").isTrue();
  }

  @Test
  void jobsCountFromTheirEntry() {
    queue.enter(spec(1, 1));
    assertThat(queue.isLessThanHalfFull()).isTrue();
    queue.enter(spec(2, 1));
    assertThat(queue.isLessThanHalfFull()).as("half of the room is used").isFalse();
    assertThat(queue.fairQueue().next(KINDS)).as("none is written yet").isEmpty();
    queue.leave(job(2));
    assertThat(queue.isLessThanHalfFull()).isTrue();
  }

  @Test
  void finishedJobFreesCapacityForTheNextJob() {
    for (int number = 1; number <= 3; number++) {
      submit(number, 1);
    }
    startAll();
    queue.leave(job(1));
    queue.leave(job(1));
    assertThat(startAll()).containsExactly(job(3));
  }

  @Test
  void bytesOfActiveAndWaitingJobsAreLimited() {
    assertThat(submit(1, 150)).isTrue();
    assertThat(submit(2, 60)).as("the last one may exceed the limit").isTrue();
    assertThat(submit(3, 1)).isFalse();
    assertThat(startAll()).containsExactly(job(1));
    queue.leave(job(1));
    assertThat(startAll()).containsExactly(job(2));
  }

  @Test
  void activeJobMayStartAgainUntilItHasLostItsWorker() {
    for (int number = 1; number <= 3; number++) {
      submit(number, 1);
    }
    startAll();
    assertThat(queue.mayStart(job(1), spec(1, 1))).isTrue();
    queue.stop(job(1));
    assertThat(startAll()).containsExactly(job(3));
    assertThat(queue.mayStart(job(1), spec(1, 1))).isFalse();
  }

  @Test
  void resumedJobsAreAcceptedAboveTheLimits() {
    for (int number = 1; number <= 3; number++) {
      queue.enter(spec(number, 90));
      queue.start(job(number));
    }
    queue.enter(spec(4, 90));
    await(4, 90);
    assertThat(queue.active()).isEqualTo(3);
    assertThat(startAll()).isEmpty();
    for (int number = 1; number <= 3; number++) {
      queue.leave(job(number));
    }
    assertThat(startAll()).containsExactly(job(4));
  }

  private boolean submit(int number, int size) {
    boolean hasRoom = queue.hasCapacity();
    if (hasRoom) {
      queue.enter(spec(number, size));
      await(number, size);
    }
    return hasRoom;
  }

  private void await(int number, int size) {
    queue.await(job(number), KindQueue.of(spec(number, size)));
  }

  /** Starts all jobs that may start. */
  private List<JobId> startAll() {
    List<JobId> started = new ArrayList<>();
    Optional<JobId> next = queue.fairQueue().next(KINDS);
    while (next.isPresent() && queue.mayStart(next.get(), spec(1, 1))) {
      queue.start(next.get());
      started.add(next.get());
      next = queue.fairQueue().next(KINDS);
    }
    return started;
  }

  private static JobSpec spec(int number, int size) {

    return new JobSpec(
        job(number),
        ECHO,
        Content.of("text/plain", new byte[size]),
        JobSamples.OPTIONS,
        null,
        "ada");
  }
}
