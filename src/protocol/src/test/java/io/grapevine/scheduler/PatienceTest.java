package io.grapevine.scheduler;

import static io.grapevine.scheduler.JobFixture.REQUESTER;
import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.StartBudget;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.libp2p.discovery.Discovery;
import io.grapevine.scheduler.SchedulerFixture.Machine;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.Reliability;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How long a job waits for a worker that is out of reach, and when it moves to another one. */
class PatienceTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration STALL = Duration.ofSeconds(8);
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration WORK = Duration.ofMinutes(10);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration DAY = Duration.ofDays(1);

  private final SchedulerFixture network = new SchedulerFixture();

  // How long a worker may be silent

  @ParameterizedTest
  @CsvSource({"PT0S, PT5S", "PT40S, PT5S", "PT100S, PT10S", "PT2H, PT12M"})
  void gracePeriodOfASilentWorkerIsALeaseOrATenthOfItsRunTime(Duration worked, Duration patience) {
    JobFixture job = work(running(options()), worked).untilPatienceEnds();

    assertThat(job.now).isEqualTo(START.plus(worked).plus(patience));
    assertThat(job.story()).doesNotContain("abandon #1");
  }

  @Test
  void connectionTimeoutDoesNotShortenTheGracePeriodOfASilentWorker() {
    JobFixture job = work(running(options()), HOUR).after(MINUTE).connectionLost(1);

    assertThat(patienceLeft(job)).isBetween(Duration.ofSeconds(298), Duration.ofSeconds(300));
  }

  @Test
  void deadWorkerIsReplacedWithinASecondHoweverLongItWorked() {
    JobFixture job = work(running(options()), HOUR).connectionLost(1);

    assertThat(patienceLeft(job)).isLessThanOrEqualTo(SECOND);
    assertThat(job.award(2).lines()).startsWith("ended #1 CONNECTION_LOST");
  }

  @Test
  void longJobSurvivesManySeparateDrops() {
    JobFixture job = running(options());
    for (int drop = 0; drop < 3 * ReconnectPolicy.MAX_IN_A_ROW; drop++) {
      assertThat(work(job, MINUTE).connectionLost(1).lines()).containsExactly("dial #1 worker 1");
      job.confirmed(1);
    }

    assertCarriesOn(job);
  }

  @Test
  void stallsDoNotCountAsBrokenConnections() {
    JobFixture job = running(options());
    for (int stall = 0; stall < 3 * ReconnectPolicy.MAX_IN_A_ROW; stall++) {
      job.untilPatienceEnds().whenDue().confirmed(1);
    }

    assertCarriesOn(job.connectionLost(1).whenDue());
  }

  // An overdue attempt

  @Test
  void workerKeepsItsJobIfItReconnectsBeforeAnotherWorkerHasAFreeSlot() {
    JobFixture job = overdue(options()).during(HOUR);

    assertThat(job.wantsSlot()).isTrue();
    assertThat(job.attempts.next.mayStartAt(new KnownWorker(peer(1), new Reliability()), job.now))
        .isFalse();
    assertCarriesOn(job);
  }

  @Test
  void overdueAttemptEndsWhenAnotherWorkerGetsTheJob() {
    JobFixture job = overdue(options()).award(2);

    assertThat(job.lines())
        .startsWith("ended #1 HEARTBEATS_MISSED")
        .contains("abandon #1", "dial #2 worker 2");
    assertThat(job.confirmed(1).lines()).isEmpty();
  }

  @Test
  void resultOfAReplacedWorkerWinsIfItComesFirst() {
    JobFixture job = overdue(options()).award(2).result(1, 1);

    assertThat(job.lines()).contains("ended #2 CANCELLED", "abandon #2");
    assertThat(job.outcome().worker()).isEqualTo(peer(1));
  }

  @Test
  void workerThatReturnsWithoutTheJobMayStartItAgain() {
    JobFixture job = overdue(options()).whenDue().declined(1, DeclineReason.NO_BID);

    assertThat(job.after(SECOND).award(1).lines()).contains("dial #2 worker 1");
  }

  @Test
  void backoffBeginsOnlyWhenAnotherWorkerHasASlot() {
    JobFixture job = overdue(options().backoff(new BackoffPolicy(MINUTE, HOUR))).during(WORK);

    assertThat(job.award(2).lines())
        .containsExactly("ended #1 HEARTBEATS_MISSED", "record Deferred", "abandon #1");
  }

  // A job that may not start again

  @ParameterizedTest
  @CsvSource({
    "1, AT_LEAST_ONCE, false",
    "1, AT_LEAST_ONCE, true",
    "3, AT_MOST_ONCE, false",
    "3, AT_MOST_ONCE, true"
  })
  void jobThatMayNotStartAgainFailsAfterAMinute(int attempts, Delivery delivery, boolean isClosed) {
    JobFixture job = running(options().maxAttempts(attempts).delivery(delivery));

    assertThat(patienceLeft(isClosed ? job.connectionLost(1) : job)).isEqualTo(MINUTE);
    assertThat(job.outcome().status()).isEqualTo(JobStatus.FAILED);
  }

  @Test
  void lastOfSeveralAttemptsWaitsAMinute() {
    JobFixture job = overdue(options().maxAttempts(2)).award(2).confirmed(2).connectionLost(2);

    assertThat(patienceLeft(job)).isEqualTo(MINUTE);
    assertThat(job.outcome().status()).isEqualTo(JobStatus.FAILED);
  }

  @Test
  void atMostOnceJobThatHasRunForLongWaitsLongerThanAMinute() {
    JobFixture job = work(running(options().delivery(Delivery.AT_MOST_ONCE)), HOUR);

    assertCarriesOn(job.connectionLost(1).during(MINUTE.multipliedBy(5)));
  }

  // Timeouts and restarts

  @Test
  void timeoutOfTheJobEndsTheWait() {
    JobFixture job = overdue(options().timeout(WORK)).during(HOUR);

    assertThat(job.now).isEqualTo(START.plus(WORK));
    assertThat(job.outcome().status()).isEqualTo(JobStatus.EXPIRED);
  }

  @ParameterizedTest
  @CsvSource({"1, false", "1, true", "3, false", "3, true"})
  void timeoutOfTheAttemptEndsTheWait(int attempts, boolean isClosed) {
    JobFixture job = running(options().maxAttempts(attempts).attemptTimeout(STALL));

    (isClosed ? job.connectionLost(1) : job).during(MINUTE);

    assertThat(job.history())
        .filteredOn(JobEvent.AttemptEnded.class::isInstance)
        .extracting(JobEvent::at)
        .containsExactly(START.plus(STALL));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void atMostOnceJobWhoseTimeEndsDuringTheWaitIsNotRetryable(boolean isClosed) {
    JobFixture job = running(options().delivery(Delivery.AT_MOST_ONCE).timeout(STALL));

    assertThat(patienceLeft(isClosed ? job.connectionLost(1) : job)).isEqualTo(STALL);
    assertThat(job.failure().code()).isEqualTo(FailureCode.POSSIBLY_STARTED);
    assertThat(job.failure().retryable()).isFalse();
  }

  @Test
  void atMostOnceJobExpiresIfItsWorkerIsOnlySlow() {
    JobFixture job = work(running(options().delivery(Delivery.AT_MOST_ONCE).timeout(STALL)), STALL);

    assertThat(job.outcome().status()).isEqualTo(JobStatus.EXPIRED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"PT1H", "P2D"})
  void requesterThatRestartsAfterTheAttemptTimeoutRedialsItsWorkerFirst(Duration away) {
    JobFixture job = running(options().attemptTimeout(MINUTE)).restarted(away);

    assertThat(job.dialFailed(1).wantsSlot()).isFalse();
    assertThat(job.whenDue().lines()).containsExactly("dial #1 worker 1");
    assertCarriesOn(job.confirmed(1).after(SECOND));
  }

  @Test
  void searchOutlastsTheTimeoutOfTheAttempt() {
    JobFixture job = running(options().attemptTimeout(MINUTE)).restarted(HOUR);

    assertThat(patienceLeft(job)).isEqualTo(MINUTE);
    assertThat(job.isWaiting()).isTrue();
  }

  @Test
  void searchOutlastsThePauseBetweenTheDialsOfAWorker() {
    JobFixture job = running(options()).restarted(Duration.ZERO);
    // The requester's own dial may have just begun to fail when the worker connects.
    Duration oneRound = job.config.dialTimeout().plus(job.config.reconnect().maxDelay());

    assertThat(patienceLeft(job)).isGreaterThan(Discovery.MAX_DIAL_INTERVAL.plus(oneRound));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void searchOutlastsTheTimeoutOfTheJob(boolean wasAsleep) {
    JobFixture running = running(options().timeout(MINUTE));
    JobFixture job = wasAsleep ? running.after(HOUR) : running.restarted(HOUR);

    assertCarriesOn(job.during(MINUTE.minus(SECOND)));
  }

  @ParameterizedTest
  @CsvSource({"AT_LEAST_ONCE, DEADLINE_EXCEEDED", "AT_MOST_ONCE, POSSIBLY_STARTED"})
  void jobPastItsTimeoutEndsWhenTheSearchForItsWorkerEnds(Delivery delivery, FailureCode code) {
    JobFixture job = running(options().timeout(MINUTE).delivery(delivery)).restarted(HOUR);

    assertThat(patienceLeft(job)).isEqualTo(MINUTE);
    assertThat(job.failure().code()).isEqualTo(code);
  }

  @Test
  void searchIsExtendedByAStallOfTheRequester() {
    JobFixture job = running(options().timeout(MINUTE)).restarted(HOUR).stalled(SECOND);

    assertThat(patienceLeft(job)).isEqualTo(MINUTE);
  }

  @ParameterizedTest
  @CsvSource({"3, PT8S", "3, PT5M", "1, PT8S", "1, PT5M"})
  void repeatedStallsPostponeAFailOverOnlyByTheirLength(int attempts, Duration stall) {
    JobFixture job = running(options().maxAttempts(attempts)).stalled(stall);
    for (int more = 0; more < 2; more++) {
      job.during(Duration.ofSeconds(22)).stalled(stall);
    }

    Instant end = START.plus(stall.multipliedBy(3)).plus(MINUTE);
    assertThat(job.untilPatienceEnds().now)
        .isBetween(end.minus(job.config.reconnect().maxDelay()), end);
  }

  @Test
  void overdueJobStaysOverdueThroughFurtherStalls() {
    JobFixture job = running(options()).stalled(STALL).untilPatienceEnds();

    assertThat(job.stalled(STALL).during(SECOND).wantsSlot()).isTrue();
  }

  @Test
  void searchIsExtendedByALateTimer() {
    JobFixture job = running(options().timeout(MINUTE)).restarted(HOUR).after(HOUR);

    assertThat(patienceLeft(job)).isEqualTo(MINUTE.minus(job.config.dialTimeout()));
  }

  @Test
  void searchBeginsAgainOnceTheWorkerHasAnswered() {
    JobFixture job = running(options()).stalled(STALL).confirmed(1).stalled(STALL);

    assertThat(patienceLeft(job)).isBetween(Duration.ofSeconds(58), MINUTE);
  }

  @Test
  void jobPastItsTimeoutExpiresAtOnceIfItsWorkerHasLostIt() {
    JobFixture job = running(options().timeout(MINUTE)).restarted(HOUR);

    assertThat(job.declined(1, DeclineReason.NO_BID).outcome().status())
        .isEqualTo(JobStatus.EXPIRED);
  }

  @Test
  void jobPastItsTimeoutSendsNoPayload() {
    JobFixture job = JobFixture.of(spec(options().timeout(MINUTE))).award(1).restarted(HOUR);

    assertThat(job.confirmed(1).story()).noneMatch(line -> line.contains("payload"));
    assertThat(job.dial().timeLeft()).isPositive();
  }

  @Test
  void atMostOnceJobThatTimesOutAtItsWorkerDuringASearchExpires() {
    JobOptionsBuilder options =
        options().timeout(STALL).attemptTimeout(HOUR).delivery(Delivery.AT_MOST_ONCE);
    JobFixture job = work(running(options).restarted(Duration.ZERO).confirmed(1), STALL);

    job.workFailed(1, Failure.timedOut(STALL), true);

    assertThat(job.outcome().status()).isEqualTo(JobStatus.EXPIRED);
  }

  @Test
  void searchDoesNotExtendTheTimeoutForTheNextAttempt() {
    JobFixture job = running(options().timeout(STALL)).restarted(Duration.ZERO);

    job.declined(1, DeclineReason.NO_BID).award(2).confirmed(2).during(HOUR);

    assertThat(job.now).isEqualTo(START.plus(STALL));
    assertThat(job.outcome().status()).isEqualTo(JobStatus.EXPIRED);
  }

  @Test
  void searchForTheWorkerOfADeadRequesterIsShort() {
    JobFixture first = local(options().attemptTimeout(MINUTE)).confirmed(1);
    JobFixture job = first.resumed(first.history(), 7, HOUR).during(MINUTE);

    assertThat(job.history())
        .filteredOn(JobEvent.AttemptEnded.class::isInstance)
        .extracting(JobEvent::at)
        .containsExactly(START.plus(HOUR).plusSeconds(10));
  }

  // The requester's own worker

  @ParameterizedTest
  @CsvSource(
      value = {"none", "PT2H"},
      nullValues = "none")
  void localWorkerHasNoDialTimeoutAndNoLease(@Nullable Duration attemptTimeout) {
    JobFixture job = local(options().attemptTimeout(attemptTimeout)).after(HOUR).confirmed(1);

    job.after(HOUR.multipliedBy(3));

    assertThat(job.history()).noneMatch(JobEvent.AttemptEnded.class::isInstance);
    assertThat(job.history()).noneMatch(JobEvent.ContactChanged.class::isInstance);
    assertThat(job.story()).filteredOn(line -> line.startsWith("dial")).hasSize(1);
    assertThat(job.result(1, REQUESTER).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void localWorkerMayAnswerLateAfterARestart() {
    JobFixture job = local(options()).confirmed(1).restarted(SECOND).during(HOUR);

    assertThat(job.wantsSlot()).isFalse();
    assertThat(job.result(1, REQUESTER).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void unansweredAwardOfTheLocalWorkerEndsAtTheTimeoutOfTheAttempt() {
    JobFixture job = local(options().attemptTimeout(WORK)).whenDue();

    assertThat(job.now).isEqualTo(START.plus(WORK));
    assertThat(job.lines()).contains("ended #1 DIAL_FAILED", "abandon #1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void atMostOnceJobAtTheLocalWorkerExpiresAtItsTimeout(boolean isConfirmed) {
    JobFixture job = local(options().delivery(Delivery.AT_MOST_ONCE));

    (isConfirmed ? job.confirmed(1) : job).whenDue();

    assertThat(job.now).isEqualTo(START.plus(DAY));
    assertThat(job.outcome().status()).isEqualTo(JobStatus.EXPIRED);
  }

  private static JobFixture local(JobOptionsBuilder options) {
    return JobFixture.of(spec(options)).award(REQUESTER);
  }

  @Test
  void gracePeriodOfASilentWorkerIsTheSameAfterARequesterRestart() {
    JobFixture job = work(running(options()), HOUR).restarted(Duration.ZERO);

    assertThat(patienceLeft(job)).isBetween(Duration.ofSeconds(358), Duration.ofSeconds(360));
  }

  // The whole scheduler

  @Test
  void jobStaysAtItsOnlyWorkerThroughManyGaps() {
    Machine only = start();
    for (int gap = 0; gap < 5; gap++) {
      network.disconnect(only);
      network.run(MINUTE);
      network.reconnect(only);
      network.run(STALL);
    }

    assertEnds(JobStatus.SUCCEEDED, 1);
  }

  @Test
  void jobMovesWhenAnotherWorkerAppears() {
    network.lose(start());
    network.run(MINUTE);
    network.worker(2, 1, SECOND);

    assertEnds(JobStatus.SUCCEEDED, 2);
  }

  @Test
  void jobThatIsCancelledWhileOverdueDoesNotMove() {
    network.lose(start());
    network.run(STALL);
    network.cancel(1);
    network.worker(2, 1, SECOND);

    assertEnds(JobStatus.CANCELLED, 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"PT0.005S", "PT1S"})
  void backlogDoesNotStarveAnOverdueJob(Duration runTime) {
    Machine first = start();
    network.worker(2, 1, runTime);
    network.submit(IntStream.range(2, 900).toArray());
    network.run(SECOND);

    network.lose(first);
    network.run(SECOND.multipliedBy(2).plus(runTime.multipliedBy(3)));

    assertThat(network.outcome(899)).as("the end of the backlog").isEmpty();
    assertThat(network.outcome(1).orElseThrow().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void overdueJobDoesNotMoveWhileItsQueueIsPaused() {
    Machine first = start();
    network.handle(
        new SchedulerEvent.QueuesSeen(Map.of(ECHO, new StartBudget(true, null, 0, 0, 0))));
    network.worker(2, 1, SECOND);
    network.lose(first);
    network.run(MINUTE);
    assertThat(network.awardsByWorker()).containsOnlyKeys(1);

    network.handle(new SchedulerEvent.QueuesSeen(Map.of()));

    assertEnds(JobStatus.SUCCEEDED, 2);
  }

  @Test
  void drainingRequesterLeavesAnOverdueJobWithItsWorker() {
    Machine first = start();
    network.disconnect(first);
    network.run(STALL);
    network.handle(new SchedulerEvent.Drain());
    network.worker(2, 1, SECOND);
    network.run(MINUTE);
    network.reconnect(first);

    assertEnds(JobStatus.SUCCEEDED, 1);
  }

  /** Starts job 1, and returns its worker. */
  private Machine start() {
    Machine machine = network.worker(1, 1, WORK);
    network.submit(spec(options()));
    network.run(STALL);
    return machine;
  }

  private void assertEnds(JobStatus status, int starts) {
    network.run(WORK);
    assertThat(network.outcome(1).orElseThrow().status()).isEqualTo(status);
    assertThat(network.started).hasSize(starts);
    assertThat(network.scheduler.load().unfinished()).isZero();
  }

  /** The first worker answers, and its attempt succeeds without ever having been given up. */
  private static void assertCarriesOn(JobFixture job) {
    assertThat(job.confirmed(1).wantsSlot()).isFalse();
    assertThat(job.story()).doesNotContain("abandon #1");
    assertThat(job.result(1, 1).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  /** Lets the patience run out, and returns how long that took. */
  private static Duration patienceLeft(JobFixture job) {
    Instant from = job.now;
    return Duration.between(from, job.untilPatienceEnds().now);
  }

  private static JobOptionsBuilder options() {
    return JobSamples.spec(1, 3, Delivery.AT_LEAST_ONCE).options().toBuilder().timeout(DAY);
  }

  private static JobSpec spec(JobOptionsBuilder options) {
    return new JobSpec(
        JobSamples.job(1), ECHO, JobSamples.content("payload"), options.build(), null, "ada");
  }

  private static JobFixture running(JobOptionsBuilder options) {
    return JobFixture.of(spec(options)).award(1).confirmed(1);
  }

  private static JobFixture overdue(JobOptionsBuilder options) {
    return running(options).untilPatienceEnds();
  }

  /** The first worker sends a heartbeat every second for this time. */
  private static JobFixture work(JobFixture job, Duration time) {
    for (long second = 0; second < time.toSeconds(); second++) {
      job.after(SECOND).heartbeat(1);
    }
    return job;
  }
}
