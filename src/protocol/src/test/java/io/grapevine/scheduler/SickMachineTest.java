package io.grapevine.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.grapevine.job.Contact;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent.ContactChanged;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A job whose worker declines or falls silent, or whose requester has no room for the result. */
class SickMachineTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @Test
  void declinedAwardsCostNoAttemptAndTheirPausesGrowAlsoAfterARestart() {
    JobFixture job = job(options().maxAttempts(1));
    List<Duration> pauses = new ArrayList<>();
    for (int award = 1; award <= 60; award++) {
      job.award(1).declined(award, DeclineReason.NO_CAPACITY);
      pauses.add(job.attempts.next.backoffLeft(job.now));
      assertThat(job.restarted(Duration.ZERO).attempts.next.backoffLeft(job.now))
          .isEqualTo(pauses.getLast());
      job.whenDue();
    }

    assertThat(pauses).isSorted().startsWith(Duration.ofMillis(50));
    assertThat(pauses.getLast()).isGreaterThan(HOUR);
    assertThat(job.award(1).confirmed(61).result(61, 1).outcome().status())
        .isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void awardSaysWhetherAnotherAttemptMayFollow() {
    JobFixture job = job(options().maxAttempts(2));
    assertThat(job.award(1).dial().mayRetry()).isTrue();
    job.confirmed(1).workFailed(1, Failure.transientFailure(FailureCode.WORK_FAILED, "no"), true);

    assertThat(job.award(2).dial().mayRetry()).isFalse();
    assertThat(job(options().delivery(Delivery.AT_MOST_ONCE)).award(1).dial().mayRetry()).isFalse();
  }

  @Test
  void attemptNumberLeavesOutOnlyAwardsThatCertainlyNeverStarted() {
    JobFixture job = job(options());
    job.award(1).declined(1, DeclineReason.NO_CAPACITY);
    job.award(2)
        .confirmed(2)
        .workFailed(2, Failure.transientFailure(FailureCode.DEFERRED, "full"), true);
    job.award(3).dialFailed(3);
    job.award(4).declined(4, DeclineReason.ALREADY_ENDED);

    assertThat(job.award(5).dial().number()).isEqualTo(3);
    assertThat(job.restarted(Duration.ZERO).dial().number()).isEqualTo(3);
    assertThat(Job.of(job.history()).attempts())
        .extracting(Job.Attempt::number)
        .containsExactly(1, 1, 1, 2, 3);
  }

  @Test
  void workerIsReportedSilentThenLostThenHeard() {
    JobFixture job = job(options()).award(1).confirmed(1);
    for (int second = 0; second < 600; second++) {
      job.after(Duration.ofSeconds(1)).heartbeat(1);
    }
    Instant heard = job.now;

    job.during(Duration.ofMinutes(2)).confirmed(1);

    assertThat(changes(job))
        .extracting(ContactChanged::contact, ContactChanged::at, ContactChanged::heardAt)
        .containsExactly(
            tuple(Contact.SILENT, heard.plusSeconds(10), heard),
            tuple(Contact.LOST, heard.plusSeconds(60), heard),
            tuple(Contact.HEARD, job.now, job.now));
  }

  @ParameterizedTest
  @EnumSource(names = {"AT_LEAST_ONCE", "AT_MOST_ONCE"})
  void resultWaitingForDiskSpaceOutlastsTheAttemptTimeoutAndARestart(Delivery delivery) {
    JobFixture job =
        job(options().delivery(delivery).attemptTimeout(Duration.ofSeconds(2))).award(1);
    for (int round = 0; round < 100; round++) {
      job.confirmed(1).send(new AttemptEvent.ResultAnnounced(job.attempt(1), false));
      job = round == 50 ? job.restarted(HOUR) : job.whenDue();
      assertThat(job.lines()).endsWith("dial #1 worker 1");
      assertThat(job.wantsSlot()).isFalse();
    }
    assertThat(changes(job))
        .extracting(ContactChanged::contact)
        .containsExactly(Contact.RESULT_WAITING);

    job.confirmed(1).during(Duration.ofSeconds(9));
    job.send(new AttemptEvent.ResultAnnounced(job.attempt(1), true));
    job.during(Duration.ofSeconds(9)).result(1, 1);

    assertThat(job.story())
        .filteredOn(line -> line.startsWith("ended"))
        .containsExactly("ended #1 SUCCEEDED");
  }

  private static List<ContactChanged> changes(JobFixture job) {
    return job.history().stream()
        .filter(ContactChanged.class::isInstance)
        .map(ContactChanged.class::cast)
        .toList();
  }

  private static JobOptionsBuilder options() {
    return JobSamples.OPTIONS.toBuilder().timeout(Duration.ofDays(30));
  }

  private static JobFixture job(JobOptionsBuilder options) {
    return JobFixture.of(
        new JobSpec(
            JobSamples.job(1),
            JobSamples.ECHO,
            JobSamples.content("1"),
            options.build(),
            null,
            "ada"));
  }
}
