package io.grapevine.coordination.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.queue.StoredQueue.Reason;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestPostgres;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Adds what only this store has: several requesters at once. */
@Tag("slow")
class PostgresScheduledJobsTest extends ScheduledJobsContract {
  private final String url = TestPostgres.freshUrl();

  @Override
  Database database() {
    return Database.open(DatabaseConfig.of(url));
  }

  @Override
  Requester startAnother() {
    return start(2);
  }

  @Test
  void tickMakesOneJobWithTwoRequesters() {
    Requester other = start(2);
    putHourlySchedule();
    for (int hour = 1; hour <= 5; hour++) {
      clock.jump(HOUR);
      Stream.of(requester, other)
          .map(one -> CompletableFuture.runAsync(one.schedules::tick, Thread::startVirtualThread))
          .toList()
          .forEach(CompletableFuture::join);
      assertThat(jobsOfSchedule()).hasSize(hour);
      cancel(jobsOfSchedule().getFirst());
    }
  }

  @Test
  void keyLimitHoldsAcrossRequesters() {
    List<Requester> both = List.of(requester, start(2));
    List<JobId> jobs =
        IntStream.range(0, 6).mapToObj(i -> both.get(i % 2).submit(key("k", 1))).toList();
    for (int ended = 0; ended < jobs.size(); ended++) {
      requester.awaitPass();
      List<JobId> open = jobs.stream().filter(job -> !job(job).status().isFinal()).toList();
      await(() -> open.stream().anyMatch(job -> waitOf(job).isEmpty()));
      List<JobId> released = open.stream().filter(job -> waitOf(job).isEmpty()).toList();
      assertThat(released).hasSize(1);
      cancel(released.getFirst());
    }
  }

  @Test
  void jobsOfADeadRequesterAreTakenOverWithTheirKey() {
    JobId holder = requester.submit(key("k", 1));
    JobId next = requester.submit(key("k", 1));
    JobId later = requester.submit(at(HOUR));
    requester.dial(holder, 1);
    requester.die();

    requester = start(2, Duration.ofSeconds(3));
    await(() -> job(holder).requester().equals(requester.id));
    assertWaits(next, Reason.KEY);
    cancel(holder);
    requester.succeed(next);
    clock.jump(HOUR);
    requester.succeed(later);
  }

  @Test
  void pauseAndRateLimitHoldAcrossRequesters() {
    List<Requester> both = List.of(requester, start(2));
    queues().setPaused(MAIL, true);
    queues().setRateLimit(MAIL, new Queues.Rate(3, HOUR));
    for (int i = 0; i < 12; i++) {
      both.get(i % 2).submit(mail(JobOptions.builder()));
    }
    assertStarts(0);

    queues().setPaused(MAIL, false);
    for (int period = 1; period <= 4; period++) {
      assertStarts(3 * period);
      clock.jump(HOUR.plusMinutes(1));
    }
  }

  @Test
  void uniqueKeyGivesOneJobWhenRequestersRace() {
    JobRequest request = mail(at(HOUR).uniqueKey("u"));
    List<Submission> answers =
        Stream.of(requester, start(2))
            .map(
                one ->
                    CompletableFuture.supplyAsync(
                        () -> one.peer.submit(request), Thread::startVirtualThread))
            .toList()
            .stream()
            .map(CompletableFuture::join)
            .toList();
    assertThat(answers)
        .hasAtLeastOneElementOfType(Submission.Accepted.class)
        .hasAtLeastOneElementOfType(Submission.Repeated.class);
  }

  @Test
  void runNowReachesTheRequesterAtWhichTheJobPauses() {
    JobId job = pausedByItsWorker();

    start(2).peer.runNow(job);

    await(() -> job(job).attempts().size() == 2);
  }

  @Test
  void deletedJobLeavesTheCacheOfAnotherRequester() {
    JobId job = requester.submit(JobOptions.builder());
    requester.succeed(job);

    assertThat(start(2).peer.delete(List.of(job))).containsExactly(job);

    await(() -> requester.store.find(job).isEmpty());
  }
}
