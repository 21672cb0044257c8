package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.scheduler.market.StalledTrees;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class StalledTreesTest {
  private final SchedulerFixture fixture = new SchedulerFixture();

  /** Jobs 1 and 2 are siblings, and job 3 is of another tree. */
  @BeforeEach
  void start() {
    fixture.worker(1, 3, Duration.ofDays(1));
    JobOptions options = JobSamples.OPTIONS.toBuilder().timeout(Duration.ofDays(2)).build();
    for (int number = 1; number <= 3; number++) {
      fixture.submit(
          new JobSpec(
              job(number), JobSamples.ECHO, content(""), options, job(100 + number / 3), "ada"));
    }
    fixture.run(Duration.ofSeconds(1));
    lacksRoom(1);
    fixture.run(StalledTrees.STALL_TIMEOUT);
  }

  @Test
  void treeFailsAfterTenMinutesWithoutDiskSpaceAndOtherTreesDoNot() {
    lacksRoom(2);
    lacksRoom(3);

    assertThat(fixture.outcome(2).orElseThrow().status()).isEqualTo(JobStatus.FAILED);
    assertThat(fixture.store.get(job(2))).asString().contains(StalledTrees.NO_SPACE.detail());
    assertThat(fixture.outcome(3)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"OLDER_SPLIT_JOB", "RETAINED_RESULTS"})
  void temporaryDiskShortageFailsNoTreeAndResetsTheStallTimeout(Cause cause) {
    fixture.news(new AttemptEvent.TreeLacksSpace(new AttemptId(job(2), 1), cause));
    lacksRoom(1);

    assertThat(fixture.outcome(1)).isEmpty();
    assertThat(fixture.outcome(2)).isEmpty();
  }

  @Test
  void resultOfASiblingResetsTheStallTimeout() {
    AttemptId attempt = new AttemptId(job(2), 1);
    Receipt receipt = JobSamples.receipt(attempt, SchedulerFixture.SELF, peer(1), content(""));
    fixture.news(new AttemptEvent.ResultReceived(attempt, content(""), receipt, Duration.ZERO));

    lacksRoom(1);
    assertThat(fixture.outcome(1)).isEmpty();
    fixture.run(StalledTrees.STALL_TIMEOUT);
    lacksRoom(1);
    assertThat(fixture.outcome(1)).isPresent();
  }

  @Test
  void droppedResultOfTheOwnWorkerSpendsNoAttempt() {
    SchedulerFixture alone = dropOwnResultsFor(Duration.ofMinutes(5));
    alone.run(Duration.ofMinutes(5));

    assertThat(alone.started).hasSizeBetween(3, 11);
    assertThat(alone.succeeded()).isOne();
  }

  @ParameterizedTest
  @EnumSource(names = {"OLDER_SPLIT_JOB", "RETAINED_RESULTS", "DISK_FULL"})
  void atMostOnceResultWaitsAtTheOwnWorkerToo(Cause cause) {
    SchedulerFixture alone = new SchedulerFixture();
    alone.worker(SchedulerFixture.number(SchedulerFixture.SELF), 1, Duration.ofDays(1));
    JobOptions once = JobSamples.OPTIONS.toBuilder().delivery(Delivery.AT_MOST_ONCE).build();
    alone.submit(new JobSpec(job(1), JobSamples.ECHO, content(""), once, job(100), "ada"));
    alone.run(Duration.ofSeconds(1));

    alone.news(new AttemptEvent.TreeLacksSpace(new AttemptId(job(1), 1), cause));
    alone.run(Duration.ofSeconds(1));

    assertThat(alone.started).hasSize(1);
    assertThat(alone.outcome(1)).isEmpty();
  }

  @Test
  void treeOnTheLocalWorkerAlsoFailsAfterTheStallTimeout() {
    assertThat(dropOwnResultsFor(StalledTrees.STALL_TIMEOUT).outcome(1)).isEmpty();
    assertThat(dropOwnResultsFor(StalledTrees.STALL_TIMEOUT.plusMinutes(2)).outcome(1))
        .get()
        .returns(JobStatus.FAILED, Outcome::status)
        .asString()
        .contains(StalledTrees.NO_SPACE.detail());
  }

  /** Without a slot the oldest tree never ends, and the newer ones wait for its end. */
  @ParameterizedTest
  @CsvSource({"OLDER_SPLIT_JOB, 2", "DISK_FULL, 1"})
  void atMostOnceResultFreesItsSlotOnlyWhileItWaitsForAnOlderTree(Cause cause, int started) {
    SchedulerFixture remote = new SchedulerFixture();
    remote.worker(1, 1, Duration.ofDays(1)).reportingUse();
    JobOptions once = JobSamples.OPTIONS.toBuilder().delivery(Delivery.AT_MOST_ONCE).build();
    for (int number = 1; number <= 2; number++) {
      remote.submit(new JobSpec(job(number), JobSamples.ECHO, content(""), once, job(100), "ada"));
    }
    remote.run(Duration.ofSeconds(1));
    AttemptId finished = new AttemptId(job(1), 1);

    remote.free(finished);
    remote.news(new AttemptEvent.TreeLacksSpace(finished, cause));
    remote.run(Duration.ofSeconds(3));

    assertThat(remote.started).hasSize(started);
    assertThat(remote.outcome(1)).isEmpty();
  }

  @Test
  void jobThatYieldsToAnOlderTreeReturnsToTheStoreAlthoughAnotherWorkerIsFree() {
    SchedulerFixture remote = new SchedulerFixture();
    remote.worker(1, 1, Duration.ofDays(1));
    remote.worker(2, 1, Duration.ofDays(1));
    remote.submit(1);
    remote.run(Duration.ofSeconds(1));
    AttemptId finished = new AttemptId(job(1), 1);

    remote.free(finished);
    remote.news(new AttemptEvent.TreeLacksSpace(finished, Cause.OLDER_SPLIT_JOB));
    remote.run(Duration.ofSeconds(1));

    assertThat(remote.started).containsExactly(finished);
    assertThat(remote.scheduler.load().active()).isZero();
    assertThat(remote.outcome(1)).isEmpty();
  }

  /** Runs a child with a single attempt on a peer that is its own only worker. */
  private static SchedulerFixture dropOwnResultsFor(Duration time) {
    SchedulerFixture alone = new SchedulerFixture();
    alone.worker(SchedulerFixture.number(SchedulerFixture.SELF), 1, Duration.ofSeconds(2));
    JobOptions options =
        JobSamples.OPTIONS.toBuilder().timeout(Duration.ofDays(2)).maxAttempts(1).build();
    alone.submit(new JobSpec(job(1), JobSamples.ECHO, content(""), options, job(100), "ada"));
    Set<AttemptId> dropped = new HashSet<>();
    for (long second = 0; second < time.toSeconds(); second++) {
      alone.run(SchedulerFixture.SECOND);
      for (AttemptId attempt : alone.started) {
        if (dropped.add(attempt)) {
          alone.free(attempt);
          alone.news(new AttemptEvent.TreeLacksSpace(attempt, Cause.DISK_FULL));
        }
      }
    }
    return alone;
  }

  private void lacksRoom(int number) {
    fixture.news(new AttemptEvent.TreeLacksSpace(new AttemptId(job(number), 1), Cause.DISK_FULL));
  }
}
