package io.grapevine.worker;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.usage;
import static io.grapevine.worker.WorkerFixture.LEASE;
import static io.grapevine.worker.WorkerFixture.OTHER;
import static io.grapevine.worker.WorkerFixture.RESULT;
import static io.grapevine.worker.WorkerFixture.former;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Content;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Settings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WorkerRunTest {
  // Signs of life

  @Test
  void heartbeatsComeThreeTimesPerLease() {
    WorkerFixture fixture = WorkerFixture.running();
    for (int beat = 1; beat <= 5; beat++) {
      assertThat(fixture.whenDue().lines()).containsExactly("heartbeat #1");
      assertThat(fixture.now).isEqualTo(START.plus(LEASE.dividedBy(3).multipliedBy(beat)));
    }
  }

  @Test
  void latestProgressIsSentOnce() {
    WorkerFixture fixture = WorkerFixture.running().progress(1, 1, 10).progress(1, 1, 20);
    assertThat(fixture.lines()).isEmpty();
    assertThat(fixture.whenDue().lines()).containsExactly("heartbeat #1 at 20");
    assertThat(fixture.whenDue().lines()).containsExactly("heartbeat #1");
  }

  @Test
  void progressIsSentHalfASecondAfterAHeartbeat() {
    WorkerFixture fixture = WorkerFixture.running().progress(1, 1, 10);
    assertThat(fixture.worker.nextDeadline()).contains(START.plusMillis(500));
    assertThat(fixture.whenDue().lines()).containsExactly("heartbeat #1 at 10");
    assertThat(fixture.after(Duration.ofMillis(499)).progress(1, 1, 20).lines()).isEmpty();
    assertThat(fixture.whenDue().lines()).containsExactly("heartbeat #1 at 20");
    assertThat(fixture.after(Duration.ofMillis(500)).progress(1, 1, 30).lines())
        .containsExactly("heartbeat #1 at 30");
  }

  @Test
  void progressIsSentToARequesterThatReconnects() {
    WorkerFixture fixture = WorkerFixture.running().lost(1).progress(1, 1, 10);
    assertThat(fixture.worker.nextDeadline()).contains(START.plus(OpenAttempt.CHECK_INTERVAL));
    assertThat(fixture.award(1).lines()).containsExactly("confirm #1");
    assertThat(fixture.whenDue().lines()).containsExactly("heartbeat #1 at 10");
    assertThat(fixture.now).isEqualTo(START.plusMillis(500));
  }

  // Ends

  @Test
  void resultKeepsTheSlotForTheNextJob() {
    WorkerFixture fixture = WorkerFixture.running().completed(1);
    assertThat(fixture.lines()).containsExactly("result #1 and keep the slot");
    assertThat(fixture.only(WorkerEffect.SendResult.class).slotFor())
        .isEqualTo(fixture.config.reservation());
    assertThat(fixture.reports())
        .containsExactly(new WorkerReport.RunEnded(fixture.assignment(1, 1), true));
    assertThat(fixture.runs()).isZero();
    assertThat(fixture.award(2).lines()).containsExactly("confirm #2");
    assertThat(fixture.completed(1).effects()).as("a second result").isEmpty();
  }

  @Test
  void failureKeepsTheSlotForTheNextJob() {
    WorkerFixture fixture = WorkerFixture.running().failed(1);
    assertThat(fixture.lines()).containsExactly("failure #1 WORK_FAILED and keep the slot");
    assertThat(fixture.runs()).isZero();
    assertThat(fixture.award(2).lines()).containsExactly("confirm #2");
    assertThat(fixture.completed(1).effects()).isEmpty();
  }

  @Test
  void slotThatAnotherRequesterNeedsIsNotKept() {
    WorkerFixture fixture = WorkerFixture.running().offer(OTHER, 1).completed(1);
    assertThat(fixture.only(WorkerEffect.SendResult.class).slotFor()).isZero();
    assertThat(fixture.award(2).lines()).containsExactly("decline #2 NO_CAPACITY");
  }

  @Test
  void cancelledRunKeepsItsSlotUntilItsHandlerHasEnded() {
    WorkerFixture fixture = WorkerFixture.running().cancelled(1);
    assertThat(fixture.lines()).containsExactly("stop #1");
    assertThat(fixture.runs()).isOne();
    assertThat(fixture.failed(1).effects()).as("a late failure").isEmpty();
    assertThat(fixture.runs()).isZero();
    assertThat(fixture.cancelled(1).effects()).isEmpty();
  }

  @Test
  void overdueRunKeepsItsSlotUntilTheRunnerReportsIt() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1);
    fixture.award(1, Duration.ofSeconds(1), LEASE).payload(1, 1);
    assertThat(fixture.after(Duration.ofMinutes(1)).lines()).containsExactly("heartbeat #1");
    assertThat(fixture.runs()).isOne();
    assertThat(fixture.completed(1).lines()).singleElement().asString().startsWith("result #1");
  }

  @Test
  void lostConnectionDoesNotExtendTheLimit() {
    WorkerFixture fixture = WorkerFixture.withSlots(1).offer(1);
    fixture.award(1, Duration.ofSeconds(2), LEASE).payload(1, 1).after(Duration.ofSeconds(1));
    fixture.lost(1).award(1, Duration.ofSeconds(2), LEASE);
    assertThat(fixture.lines()).as("the runner gets no new limit").containsExactly("confirm #1");
  }

  // Lost requesters

  @Test
  void runContinuesWithoutHeartbeatsForALostRequester() {
    WorkerFixture fixture = WorkerFixture.running().lost(1);
    assertThat(fixture.lines()).isEmpty();
    assertThat(fixture.failed(1).lines()).isEmpty();
  }

  @Test
  void workerAsksAboutAnAttemptWithoutAStreamUntilItIsCancelled() {
    WorkerFixture fixture = WorkerFixture.running().lost(1);

    assertThat(fixture.after(OpenAttempt.CHECK_INTERVAL).lines()).containsExactly("check #1");
    assertThat(fixture.after(OpenAttempt.CHECK_INTERVAL).lines()).containsExactly("check #1");
    assertThat(fixture.cancelled(1).lines()).containsExactly("stop #1");
    assertThat(fixture.after(OpenAttempt.CHECK_INTERVAL).lines()).isEmpty();
  }

  @Test
  void resultOfALostRequesterIsCheckedUntilItIsCancelled() {
    for (WorkerFixture lost :
        List.of(
            WorkerFixture.running().lost(1).completed(1),
            WorkerFixture.running().completed(1).lost(1))) {
      assertThat(lost.after(OpenAttempt.CHECK_INTERVAL).lines()).contains("check #1");
      assertThat(lost.after(OpenAttempt.CHECK_INTERVAL).lines()).contains("check #1");
      assertThat(lost.cancelled(1).worker.isIdle()).isTrue();
      assertThat(lost.award(1).lines()).containsExactly("decline #1 ALREADY_ENDED");
    }
  }

  @Test
  void oldResultIsCheckedLessOften() {
    WorkerFixture lost = WorkerFixture.running().lost(1).completed(1).after(Duration.ofSeconds(80));
    assertThat(lost.after(Duration.ofSeconds(12)).lines()).doesNotContain("check #1");
    assertThat(lost.after(Duration.ofSeconds(1)).lines()).contains("check #1");
  }

  @Test
  void resultOfAConnectedRequesterIsNotChecked() {
    WorkerFixture back = WorkerFixture.running().lost(1).completed(1).award(1);
    assertThat(back.after(OpenAttempt.CHECK_INTERVAL).lines()).doesNotContain("check #1");
  }

  // Results

  @Test
  void resultIsKeptUntilItExpires() {
    WorkerFixture fixture = WorkerFixture.running().completed(1);
    fixture.after(fixture.config.resultRetention().minusMillis(1));
    assertThat(fixture.worker.nextDeadline())
        .contains(START.plus(fixture.config.resultRetention()));
    assertThat(fixture.whenDue().reports())
        .containsExactly(new WorkerReport.ResultExpired(fixture.assignment(1, 1)));
    assertThat(fixture.worker.nextDeadline()).isEmpty();
  }

  @Test
  void workerHasAJobUntilItsResultIsAcknowledged() {
    WorkerFixture done = WorkerFixture.running().completed(1);
    for (Worker worker : List.of(WorkerFixture.running().worker, done.worker)) {
      assertThat(worker.isIdle()).isFalse();
      assertThat(worker.hasJob(JobSamples.job(1))).isTrue();
      assertThat(worker.hasJob(JobSamples.job(2))).isFalse();
    }
    assertThat(done.acknowledged(1).worker.isIdle()).isTrue();
  }

  @Test
  void resultOfACancelledAttemptIsRemoved() {
    WorkerFixture fixture = WorkerFixture.running().completed(1).cancelled(1);
    assertThat(fixture.reports())
        .containsExactly(new WorkerReport.ResultExpired(fixture.assignment(1, 1)));
    assertThat(fixture.award(1).lines()).containsExactly("decline #1 ALREADY_ENDED");
  }

  @Test
  void numberOfResultsIsLimited() {
    Results results = new Results(2);
    assertThat(results.expiredAfter(1, RESULT)).isEmpty();
    assertThat(results.expiredAfter(2, RESULT)).isEmpty();
    assertThat(results.expiredAfter(3, RESULT)).containsExactly(former(1));
  }

  // Drain and stop

  @Test
  void drainingWorkerAcceptsNoNewWork() {
    WorkerFixture fixture = WorkerFixture.withSlots(2).offer(2).start(1).drain();
    assertThat(fixture.held()).isZero();
    assertThat(fixture.offer(1).lines()).containsExactly("refuse SHUTTING_DOWN");
    assertThat(fixture.award(2).lines()).containsExactly("decline #2 SHUTTING_DOWN");
    assertThat(fixture.completed(1).lines()).containsExactly("result #1");
  }

  @Test
  void drainingWorkerAnnouncesItsStopOnEachAttemptAndAgainOnANewChannel() {
    WorkerFixture fixture = WorkerFixture.withSlots(2).offer(2).start(1).start(2).drain();
    assertThat(fixture.lines()).containsExactly("announce stop #1", "announce stop #2");
    assertThat(fixture.lost(1).award(1).lines()).endsWith("announce stop #1");
  }

  @Test
  void drainingWorkerDoesNotBidAFreedSlotToAWaitingRequester() {
    WorkerFixture fixture = WorkerFixture.running().offer(OTHER, 1).drain();
    assertThat(fixture.completed(1).lines()).containsExactly("result #1");
  }

  @Test
  void workerIsDrainedWithoutAttemptsAndAwaitedResults() {
    WorkerFixture fixture = WorkerFixture.running();
    assertThat(fixture.drain().worker.isDrained()).isFalse();
    assertThat(fixture.completed(1).worker.isDrained()).as("its result is awaited").isFalse();
    assertThat(fixture.acknowledged(1).worker.isDrained()).isTrue();
    assertThat(WorkerFixture.running().drain().completed(1).lost(1).worker.isDrained()).isTrue();
    assertThat(WorkerFixture.withSlots(1).worker.isDrained()).as("without a request").isFalse();
  }

  @Test
  void stoppingWorkerGivesAttemptsBack() {
    WorkerFixture fixture = WorkerFixture.withSlots(2).offer(2).start(1).award(2).stop();
    assertThat(fixture.lines())
        .containsExactly(
            "announce stop #1",
            "announce stop #2",
            "failure #1 WORKER_STOPPING",
            "stop #1",
            "failure #2 WORKER_STOPPING, not started");
    assertThat(fixture.worker.isDrained()).isTrue();
    assertThat(fixture.failed(1).effects()).isEmpty();
    assertThat(WorkerFixture.running().lost(1).stop().lines())
        .as("the requester is not connected")
        .containsExactly("announce stop #1", "stop #1");
  }

  // Robustness

  @Test
  void eventsOfUnknownAttemptsAreIgnored() {
    WorkerFixture fixture = WorkerFixture.withSlots(1);
    assertThat(fixture.payload(1, 1).effects()).isEmpty();
    assertThat(fixture.progress(1, 1, 1).effects()).isEmpty();
    assertThat(fixture.completed(1).effects()).isEmpty();
    assertThat(fixture.failed(1).effects()).isEmpty();
    assertThat(fixture.cancelled(1).effects()).isEmpty();
    assertThat(fixture.lost(1).effects()).isEmpty();
    assertThat(fixture.acknowledged(1).effects()).isEmpty();

    assertThat(fixture.after(Duration.ofDays(1)).effects()).isEmpty();
    assertThat(fixture.worker.nextDeadline()).isEmpty();
  }

  @Test
  void loadIsAlwaysWithinItsRange() {
    Worker worker = WorkerFixture.withSlots(1).worker;
    assertThat(worker.load(-1, 2, _ -> false).cpu()).isZero();
    assertThat(worker.load(-1, 2, _ -> false).memory()).isEqualTo(1);
    assertThat(worker.load(Double.NaN, Double.POSITIVE_INFINITY, _ -> false).cpu()).isZero();
  }

  /** The results of a worker that keeps this many. */
  private static final class Results {
    private final WorkerContext context;
    private final UnacknowledgedResults kept;

    Results(int most) {
      WorkerConfig config = Settings.worker(Map.of(ECHO, 1)).maxResults(most).config();
      context = new WorkerContext(peer(1), config);
      kept = new UnacknowledgedResults(context);
    }

    /** Adds a result, and returns those that were removed for it. */
    List<Assignment> expiredAfter(int job, Content result) {
      context.begin(START);
      kept.completed(
          new WorkerEvent.RunCompleted(former(job), result, usage(result)), true, Duration.ZERO);
      List<Assignment> expired = new ArrayList<>();
      for (WorkerEffect effect : context.effects()) {
        if (effect instanceof WorkerEffect.Report(WorkerReport.ResultExpired(Assignment removed))) {
          expired.add(removed);
        }
      }
      return expired;
    }
  }
}
