package io.grapevine.coordination.peer;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static io.grapevine.testing.CoordinationSamples.ECHO;
import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.peer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.queue.StoreLimits;
import io.grapevine.coordination.queue.StoredQueue.Reason;
import io.grapevine.coordination.queue.StoredQueue.Size;
import io.grapevine.coordination.queue.StoredQueue.Wait;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Interval;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.schedule.ScheduleService;
import io.grapevine.coordination.schedule.ScheduleStore;
import io.grapevine.coordination.store.Deletions;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.Retries;
import io.grapevine.job.AttemptId;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.TraceParent;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEffect.Dial;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.scheduler.queue.JobQueueLimits;
import io.grapevine.storage.backend.JobStores;
import io.grapevine.storage.backend.StoredJobs;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.PeerSettings;
import io.grapevine.testing.Settings;
import io.grapevine.work.WorkFailedException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Scheduled jobs and schedules, with a real requester on a real store. The test moves the clock,
 * and decides when the only worker ends an attempt.
 */
abstract class ScheduledJobsContract {
  static final Duration HOUR = Duration.ofHours(1);
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration YEAR = Duration.ofDays(365);
  private static final String SCHEDULE = "report";
  private static final StoreLimits LIMITS = PeerSettings.coordination().limits();

  /** The worker does not bid for this type. */
  private static final WorkType UNSERVED = new WorkType("unserved");

  /**
   * The type that gets pauses and rate limits, which must not hold up {@link Requester#awaitPass}.
   */
  static final WorkType MAIL = new WorkType("mail");

  final JumpingClock clock = new JumpingClock();
  private final List<Requester> started = new ArrayList<>();
  private CoordinationConfig bounds = bounds(Settings.queue(), LIMITS);
  Requester requester;

  /** A new connection to the one database of this test. */
  abstract Database database();

  @BeforeEach
  void startRequester() {
    requester = start(1);
  }

  @AfterEach
  void stopRequesters() {
    List.copyOf(started).forEach(Requester::stop);
  }

  @Test
  void jobStartsAtItsTimeAndNeverBefore() {
    JobId job = requester.submit(at(HOUR));
    JobId delayed = requester.submit(JobOptions.builder().delay(Duration.ofDays(7)));
    clock.jump(HOUR.minusMillis(1));
    assertWaits(job, Reason.TIME);

    clock.jump(Duration.ofMillis(1));
    requester.succeed(job);
    assertWaits(delayed, Reason.TIME);

    clock.jump(Duration.ofDays(7));
    requester.succeed(delayed);
  }

  @Test
  void runNowEndsADelayAndABackoffButNotTheWaitForAPredecessor() {
    JobId first = requester.submit(JobOptions.builder());
    JobId job = requester.submit(after(first).delay(HOUR).backoff(new BackoffPolicy(HOUR, HOUR)));

    requester.peer.runNow(job);
    assertWaits(job, Reason.PREDECESSOR);
    requester.succeed(first);
    requester.fail(job, 1);
    await(() -> waitOf(job).isPresent());

    requester.peer.runNow(job);
    requester.dial(job, 2);
  }

  @Test
  void runNowEndsThePauseThatAWorkerAskedFor() {
    JobId job = pausedByItsWorker();

    requester.peer.runNow(job);

    requester.dial(job, 2);
  }

  /** Returns a job that pauses in the memory of its requester. */
  JobId pausedByItsWorker() {
    JobId job = requester.submit(JobOptions.builder());
    Failure failure = WorkFailedException.retryable("busy").after(HOUR).failure();
    requester.fixture.tell(
        new AttemptEvent.WorkFailed(requester.dial(job, 1).attempt(), failure, true, MINUTE));
    await(() -> job(job).isRetrying());
    assertThat(waitOf(job)).isEmpty();
    return job;
  }

  @Test
  void errorOfAJobIsThatOfItsLastAttemptInOneLine() {
    JobId job = requester.submit(JobOptions.builder().maxAttempts(1));
    Failure failure =
        Failure.transientFailure(FailureCode.WORK_FAILED, "Traceback:\n  File a.py\nKeyError: 7\n");

    requester.fixture.tell(
        new AttemptEvent.WorkFailed(requester.dial(job, 1).attempt(), failure, true, MINUTE));

    assertThat(awaitEnd(job, JobStatus.FAILED).error()).contains("KeyError: 7");
    assertThat(job(job).isRetrying()).isFalse();
  }

  @Test
  void deletionLeavesUnfinishedJobsAndStrandsNoSuccessor() {
    JobId first = requester.submit(JobOptions.builder());
    JobId batch = requester.submit(batch(JobOptions.builder()));
    JobId next = requester.submit(after(first));
    requester.succeed(batch);
    requester.succeed(first);

    assertThat(requester.peer.delete(List.of())).isEmpty();
    assertThat(requester.peer.delete(List.of(first, batch, next)))
        .containsExactlyInAnyOrder(first, batch);

    assertThat(requester.store.find(first)).isEmpty();
    requester.succeed(next);
  }

  @Test
  void recentEndsAreCountedByPeriodWithoutCancellations() {
    Instant start = clock.instant();
    requester.succeed(requester.submit(mail(JobOptions.builder())));
    cancel(requester.submit(mail(at(HOUR))));

    assertThat(queues().endsSince(start.minus(HOUR.plus(MINUTE)), HOUR))
        .containsExactly(new Queues.Ends(MAIL, 1, true, 1));
    assertThat(queues().endsSince(start.plus(HOUR), HOUR)).isEmpty();
  }

  @Test
  void timeInThePastMeansNow() {
    JobId job = requester.submit(JobOptions.builder().runAt(Instant.MIN));
    assertThat(job(job).status()).isNotEqualTo(JobStatus.SCHEDULED);
    requester.succeed(job);
  }

  @Test
  void keyAdmitsItsLimitInTheOrderOfSubmissionAndHoldsUpNoOtherKey() {
    JobId notDue = requester.submit(key("k", 2).runAt(clock.instant().plus(HOUR)));
    List<JobId> jobs = Stream.generate(() -> requester.submit(key("k", 2))).limit(4).toList();
    requester.succeed(requester.submit(key("other", 1)));
    requester.succeed(requester.submit(request("bob", key("k", 1))));
    assertWaits(jobs.get(2), Reason.KEY);

    requester.succeed(jobs.get(1));
    requester.dial(jobs.get(2), 1);
    assertWaits(jobs.get(3), Reason.KEY);

    clock.jump(HOUR);
    cancel(jobs.get(0));
    requester.dial(notDue, 1);
    assertWaits(jobs.get(3), Reason.KEY);
  }

  @Test
  void backoffWaitsInTheStoreKeepsTheKeyAndCountsAttempts() {
    JobId job = requester.submit(key("k", 1).backoff(new BackoffPolicy(HOUR, YEAR)).maxAttempts(3));
    JobId next = requester.submit(key("k", 1));
    for (int attempt = 1; attempt <= 2; attempt++) {
      requester.fail(job, attempt);
      await(() -> waitOf(job).isPresent());
      Duration pause = Duration.between(clock.instant(), waitOf(job).orElseThrow().dueAt());
      assertThat(pause.toMinutes()).isBetween(60L * attempt, 66L * attempt);
      restart();
      clock.jump(pause.minusMillis(1));
      assertWaits(job, Reason.TIME);
      assertWaits(next, Reason.KEY);
      clock.jump(Duration.ofMillis(1));
    }
    requester.fail(job, 3);
    assertThat(awaitEnd(job, JobStatus.FAILED).attempts()).hasSize(3);
    requester.succeed(next);
  }

  @Test
  void timeoutCountsFromTheFirstRelease() {
    BackoffPolicy backoff = new BackoffPolicy(HOUR, HOUR);
    JobId job =
        requester.submit(at(HOUR.multipliedBy(5)).timeout(Duration.ofMinutes(90)).backoff(backoff));
    clock.jump(HOUR.multipliedBy(9));
    requester.fail(job, 1);
    await(() -> waitOf(job).isPresent());
    clock.jump(HOUR);

    // Half an hour is left, which is too little for another pause.
    requester.fail(job, 2);
    await(() -> job(job).status().isFinal());
    assertThat(job(job).attempts()).hasSize(2);
  }

  @Test
  void successorStartsWhenAllItsPredecessorsHaveSucceeded() {
    JobId first = requester.submit(JobOptions.builder());
    JobId second = requester.submit(after(first));
    JobId batch = requester.submit(batch(JobOptions.builder()));
    JobId last = requester.submit(after(second, batch));
    assertWaits(second, Reason.PREDECESSOR);

    requester.succeed(first);
    requester.succeed(second);
    assertWaits(last, Reason.PREDECESSOR);
    assertThat(waitOf(last).orElseThrow().predecessors()).containsExactly(batch);

    requester.succeed(batch);
    requester.succeed(last);
    requester.succeed(requester.submit(after(first)));
  }

  @Test
  void failureCancelsTheWholeChainAndARetryDoesNotRestoreTheSuccessors() {
    JobId first = requester.submit(JobOptions.builder().maxAttempts(1));
    JobId second = requester.submit(after(first));
    JobId third = requester.submit(after(second));
    requester.fail(first, 1);
    assertCancelledUnrun(second, first + " ended as FAILED");
    assertCancelledUnrun(third, second + " ended as CANCELLED");

    requester.succeed(requester.submit(JobOptions.builder().retryOf(first)));
    assertCancelledUnrun(requester.submit(after(first)), first + " ended as FAILED");
    assertCancelledUnrun(second, first + " ended as FAILED");
  }

  @Test
  void unknownOrForeignPredecessorIsRefused() {
    JobId foreign = requester.submit(request("bob", JobOptions.builder()));
    for (JobId predecessor : List.of(foreign, CoordinationSamples.job(1))) {
      assertThat(requester.peer.submit(request("ada", after(predecessor))))
          .isInstanceOfSatisfying(
              Submission.OutOfRange.class,
              refusal -> assertThat(refusal.field()).isEqualTo("after"));
    }
  }

  @Test
  void scheduledJobIsCancelledWhateverItWaitsFor() {
    JobId holder = requester.submit(key("k", 1));
    List<JobId> jobs =
        Stream.of(at(HOUR), key("k", 1), after(holder)).map(requester::submit).toList();
    JobId last = requester.submit(key("k", 1));
    for (JobId job : jobs) {
      requester.peer.cancel(job, "no need");
      assertCancelledUnrun(job, "no need");
    }
    assertWaits(last, Reason.KEY);
    requester.succeed(holder);
    requester.succeed(last);
  }

  @Test
  void cancelledJobDoesNotRunIfItsRequesterStopsRightAfterClaimingIt() {
    JobId job = requester.submit(at(HOUR));
    requester.stop();
    try (Database database = database();
        SqlJobStore store = JobStores.open(database, peer(2), StoredJobs.CONFIG, clock)) {
      store.own(new IdleOwner());
      store.requestCancellations(List.of(new SchedulerEvent.CancelRequested(job, "no need")));
      await(() -> store.queue().waitOf(job).isEmpty());
    }
    requester = start(1, Duration.ofSeconds(3));
    assertCancelledUnrun(job, "no need");
  }

  @Test
  void backlogWithoutAWorkerBlocksNoOtherTypeAndNoOtherClient() {
    bounds = bounds(new JobQueueLimits(1_000, 1 << 20, 10, 1 << 20), LIMITS);
    restart();
    JobId first = requester.submit(JobOptions.builder());
    for (int i = 0; i < 20; i++) {
      for (JobOptionsBuilder options :
          List.of(JobOptions.builder(), at(MINUTE), key("k" + i, 1), after(first))) {
        requester.submit(unserved(options));
        requester.submit(options.workers(Set.of(peer(77))));
      }
    }
    requester.succeed(first);
    clock.jump(MINUTE);

    for (String client : List.of("ada", "bob")) {
      JobId plain = requester.submit(request(client, JobOptions.builder()));
      List<JobId> others =
          Stream.of(at(MINUTE), key("free", 1), after(plain))
              .map(options -> requester.submit(request(client, options)))
              .toList();
      requester.succeed(plain);
      clock.jump(MINUTE);
      others.forEach(requester::succeed);
    }
  }

  @Test
  void clientsTakeTurnsHoweverManyJobsOneOfThemHasInTheStore() {
    bounds = bounds(new JobQueueLimits(1, 1 << 20, 10, 1 << 20), LIMITS);
    restart();
    for (int i = 0; i < 40; i++) {
      requester.submit(JobOptions.builder());
    }
    JobId late = requester.submit(request("bob", JobOptions.builder()));

    Set<JobId> done = new HashSet<>();
    while (!done.contains(late)) {
      Dial next =
          requester.fixture.network.sent(Dial.class, dial -> !done.contains(dial.job().id()));
      requester.finish(next, content("done"));
      done.add(next.job().id());
    }
    assertThat(done).hasSizeLessThanOrEqualTo(3);
  }

  @Test
  void jobWithoutAWorkerIsGivenBackAndAnotherRequesterRunsIt() {
    requester.reachesWorker = false;
    JobId job = requester.submit(JobOptions.builder());
    awaitLane(job);
    assertThat(requester.store.isClaimed(job)).isFalse();

    requester = startAnother();
    requester.succeed(job);
    assertThat(job(job).requester()).isEqualTo(requester.id);
  }

  /** Starts a second requester. The first one stops, unless the store can have both. */
  Requester startAnother() {
    requester.stop();
    return start(2);
  }

  @Test
  void jobThatWasNeverClaimedCanBeCancelledAndEndsAtItsTimeout() {
    JobId cancelled = requester.submit(unserved(at(MINUTE)));
    JobId expiring = requester.submit(unserved(at(MINUTE).timeout(HOUR)));
    clock.jump(MINUTE);
    awaitLane(cancelled);
    awaitLane(expiring);

    clock.jump(HOUR.minus(MINUTE));
    requester.peer.cancel(cancelled, "no need");
    assertCancelledUnrun(cancelled, "no need");
    assertThat(job(expiring).status()).isEqualTo(JobStatus.QUEUED);
    await(() -> requester.peer.waitReason(expiring).isPresent());

    clock.jump(MINUTE);
    Job over = awaitEnd(expiring, JobStatus.REFUSED);
    assertThat(requireNonNull(requireNonNull(over.outcome()).failure()).code())
        .isEqualTo(FailureCode.NO_WORKERS);
  }

  private void awaitLane(JobId job) {
    await(() -> waitOf(job).filter(hold -> hold.reason() == Reason.WORKER).isPresent());
  }

  private static JobRequest unserved(JobOptionsBuilder options) {
    return new JobRequest(UNSERVED, content("x"), options.build(), "ada", null);
  }

  @Test
  void quotaAndLimitCountDelayedAndKeyedJobsAlsoAfterARestart() {
    restartWith(new StoreLimits(new Size(4, 1_000), new Size(3, 1_000), 1_000));
    JobId delayed = requester.submit(at(HOUR));
    requester.submit(key("k", 1));
    awaitCount(2);
    requester.submit(JobOptions.builder());
    restart();
    awaitCount(3);
    assertEveryKindIsRefused("ada", Submission.OverQuota.class);

    requester.submit(request("bob", at(HOUR)));
    awaitCount(4);
    assertEveryKindIsRefused("bob", Submission.QueueFull.class);

    cancel(delayed);
    awaitCount(3);
    requester.submit(key("k", 1));
  }

  @Test
  void quotaAndLimitInBytesCountDelayedAndKeyedJobs() {
    long each = content("x").size();
    restartWith(new StoreLimits(new Size(1_000, 3 * each), new Size(1_000, 2 * each), 1_000));
    requester.submit(at(HOUR));
    awaitCount(1);
    requester.submit(key("k", 1));
    awaitCount(2);
    assertEveryKindIsRefused("ada", Submission.OverQuota.class);

    requester.submit(request("bob", at(HOUR)));
    awaitCount(3);
    assertEveryKindIsRefused("bob", Submission.QueueFull.class);
  }

  @Test
  void rateAppliesToDelayedAndKeyedJobs() {
    Size plenty = new Size(1_000, 1_000);
    restartWith(new StoreLimits(plenty, plenty, 1));
    for (JobOptionsBuilder options : List.of(at(YEAR.dividedBy(2)), key("k", 1))) {
      clock.jump(MINUTE);
      // The requester's own clock runs, so a slow machine may grant more than the first two.
      assertThat(Stream.generate(() -> requester.peer.submit(request("ada", options))).limit(20))
          .hasAtLeastOneElementOfType(Submission.Accepted.class)
          .hasAtLeastOneElementOfType(Submission.OverQuota.class);
    }
    requester.submit(request("bob", at(HOUR)));
  }

  @Test
  void repeatedRequestIsAnsweredThoughTheQuotaIsReached() {
    restartWith(new StoreLimits(new Size(1, 1_000), new Size(1, 1_000), 1));
    JobRequest request = new JobRequest(ECHO, content("x"), at(HOUR).build(), "ada", "once");
    requester.submit(request);
    awaitCount(1);
    assertEveryKindIsRefused("bob", Submission.QueueFull.class);
    for (int i = 0; i < 10; i++) {
      assertThat(requester.peer.submit(request)).isInstanceOf(Submission.Repeated.class);
    }
    JobRequest other = new JobRequest(ECHO, content("y"), request.options(), "ada", "once");
    assertThat(requester.peer.submit(other)).isInstanceOf(Submission.KeyConflict.class);
  }

  private void restartWith(StoreLimits limits) {
    bounds = bounds(Settings.queue(), limits);
    restart();
  }

  private void awaitCount(int jobs) {
    await(() -> requester.store.queue().size().jobs() == jobs);
  }

  private void assertEveryKindIsRefused(String client, Class<? extends Submission> refusal) {
    for (JobOptionsBuilder options : List.of(JobOptions.builder(), at(HOUR), key("new", 1))) {
      assertThat(requester.peer.submit(request(client, options))).isInstanceOf(refusal);
    }
  }

  @Test
  void scheduledJobsAndBatchesSurviveARestart() {
    JobId batch = requester.submit(batch(key("k", 1).runAt(clock.instant().plus(HOUR))));
    JobId successor = requester.submit(after(batch));
    restart();
    assertWaits(batch, Reason.TIME);
    assertWaits(successor, Reason.PREDECESSOR);

    clock.jump(HOUR);
    requester.succeed(batch);
    requester.succeed(successor);
  }

  @Test
  void jobHasOneRetryHoweverOftenItIsAskedFor() {
    JobId dead = requester.submit(JobOptions.builder());
    cancel(dead);
    assertThat(requester.store.retriedBy(dead)).isEmpty();
    JobRequest again = request("ada", JobOptions.builder().retryOf(dead));
    JobId retry = requester.submit(again);
    restart();

    assertThat(job(retry).spec().options().retryOf()).isEqualTo(dead);
    assertThat(requester.store.retriedBy(dead)).contains(retry);
    assertThat(requester.peer.submit(again))
        .isInstanceOfSatisfying(
            Submission.Repeated.class, same -> assertThat(same.job().id()).isEqualTo(retry));
  }

  @Test
  void tickCreatesOneJobAcrossARestartAndMissedTicksAreCoalesced() {
    putHourlySchedule();
    assertThat(tickAfter(HOUR.minusMillis(1))).isEmpty();
    List<JobId> first = tickAfter(Duration.ofMillis(1));
    assertThat(first).hasSize(1);
    requester.succeed(first.getFirst());
    restart();
    assertThat(tickAfter(Duration.ZERO)).isEqualTo(first);

    requester.succeed(tickAfter(HOUR.multipliedBy(50)).getFirst());
    assertThat(tickAfter(MINUTE)).hasSize(2);
    assertSkips(49, "No requester");
  }

  @Test
  void intervalKeepsItsGridAcrossPutsRestartsOutagesAndPauses() {
    Interval interval = new Interval(MINUTE.multipliedBy(45));
    clock.jump(MINUTE);
    Instant before = clock.instant();
    putSchedule(interval, null);
    Instant first = schedule().nextRunAt();
    assertThat(first.minus(interval.length())).isBetween(before, clock.instant());

    assertThat(tickAfter(MINUTE.multipliedBy(44))).isEmpty();
    putSchedule(interval, false);
    restart();
    assertThat(schedule().nextRunAt()).isEqualTo(first);

    List<JobId> jobs = tickAfter(MINUTE.multipliedBy(100));
    assertThat(jobs).hasSize(1);
    assertSkips(2, "No requester");
    assertThat(schedule().nextRunAt()).isEqualTo(first.plus(MINUTE.multipliedBy(3 * 45)));

    requester.schedules.setPaused(schedule(), true);
    assertThat(tickAfter(HOUR)).isEqualTo(jobs);
    putSchedule(interval, false);
    assertThat(schedule().nextRunAt()).isEqualTo(first.plus(MINUTE.multipliedBy(4 * 45)));
  }

  @Test
  void cronThatIsDeclaredAgainWithoutItsSecondsKeepsItsDueTick() {
    putSchedule("0 0 * * * *");
    Instant due = schedule().nextRunAt();
    clock.jump(HOUR);

    putSchedule("0 * * * *");

    assertThat(schedule().nextRunAt()).isEqualTo(due);
  }

  @Test
  void intervalThatChangesCountsFromTheChange() {
    putSchedule(new Interval(HOUR), null);
    clock.jump(MINUTE.multipliedBy(50));
    putSchedule(new Interval(MINUTE.multipliedBy(30)), null);

    assertThat(tickAfter(MINUTE.multipliedBy(29))).isEmpty();
    assertThat(tickAfter(MINUTE)).hasSize(1);

    putHourlySchedule();
    assertThat(requireNonNull(schedule().definition()).recurrence()).isInstanceOf(Cron.class);
  }

  @Test
  void intervalResumesAfterTheClockWasAYearAhead() {
    putSchedule(new Interval(HOUR), null);
    requester.succeed(tickAfter(YEAR).getFirst());
    assertThat(tickAfter(YEAR.negated())).hasSize(1);
    assertThat(tickAfter(HOUR)).hasSize(2);
  }

  @Test
  void schedulesThatAreDueTogetherEachMakeOneJob() {
    JobRequest job = unserved(JobOptions.builder());
    for (int number = 0; number < 250; number++) {
      var _ =
          requester.schedules.put(
              "s" + number, new Interval(HOUR), job, Schedule.Origin.CLIENT, null);
    }
    clock.jump(HOUR);

    for (int pass = 0; pass < 4; pass++) {
      var _ = requester.schedules.tick();
    }

    assertThat(requester.schedules.list(job.client(), new Schedule.Id("", ""), 1_000))
        .hasSize(250)
        .allMatch(it -> it.skips() == null && it.lastStatus() != null)
        .extracting(Schedule::lastJob)
        .doesNotHaveDuplicates();
  }

  @Test
  void tickIsNotStoredIfItsScheduleWasRunByHandMeanwhile() {
    putHourlySchedule();
    Schedule stale = schedule();
    var _ = requester.schedules.run(stale);
    var tick = new ScheduleStore.Tick(stale, clock.instant(), clock.instant(), null, null);

    assertThat(storageOf(requester.store).schedules().advance(List.of(tick))).isEmpty();
  }

  @Test
  void scheduleIsNotStuckWhileItsJobIsRunning() {
    putHourlySchedule();
    JobId first = tickAfter(HOUR).getFirst();
    await(() -> schedule().lastStatus() == JobStatus.RUNNING);

    for (int turn = 1; turn <= 3; turn++) {
      assertThat(tickAfter(HOUR)).containsExactly(first);
    }

    assertSkips(3, first.toString());
    assertThat(storageOf(requester.store).schedules().outlook().stuck()).isZero();
  }

  @Test
  void tickIsSkippedWhileThePreviousJobIsUnfinished() {
    putHourlySchedule();
    JobId first = tickAfter(HOUR).getFirst();
    assertThat(tickAfter(HOUR)).containsExactly(first);
    requester.succeed(first);
    assertThat(tickAfter(MINUTE)).containsExactly(first);
    assertThat(tickAfter(HOUR)).hasSize(2);
  }

  @Test
  void clockThatIsSetBackRepeatsNoTick() {
    putHourlySchedule();
    requester.succeed(tickAfter(HOUR).getFirst());
    assertThat(tickAfter(MINUTE.negated())).hasSize(1);
    assertThat(tickAfter(MINUTE)).hasSize(1);
    assertThat(tickAfter(HOUR)).hasSize(2);
  }

  @Test
  void scheduleResumesAfterTheClockWasAYearAhead() {
    putHourlySchedule();
    requester.succeed(tickAfter(YEAR).getFirst());
    assertThat(tickAfter(YEAR.negated())).hasSize(1);
    assertThat(tickAfter(HOUR)).hasSize(2);
  }

  @Test
  void scheduleThatIsDeclaredAgainAfterTheClockWasAheadResumes() {
    clock.jump(YEAR);
    putHourlySchedule();
    clock.jump(YEAR.negated());
    putHourlySchedule();
    assertThat(tickAfter(HOUR)).hasSize(1);
  }

  @Test
  void scheduleThatWasChangedWhileTheClockWasAheadResumes() {
    putSchedule("0 0 1 1 *");
    clock.jump(YEAR);
    putHourlySchedule();
    assertThat(tickAfter(YEAR.negated())).isEmpty();
    assertThat(tickAfter(HOUR)).hasSize(1);
  }

  @Test
  void damagedScheduleSaysSoIsNotReadAgainAtOnceAndCanBeDeleted() {
    putHourlySchedule();
    requester
        .database
        .writer()
        .submit(rows -> rows.add(TestSql.of(rows, "UPDATE schedules SET cron = ?", "?")))
        .join();
    clock.jump(HOUR);
    assertThat(requester.schedules.tick()).isEqualTo(Duration.ofSeconds(1));
    assertSkips(1, "damaged");
    assertThat(requester.schedules.run(schedule())).isEmpty();
    requester.schedules.delete(schedule().id());
    assertThat(storageOf(requester.store).schedules().count(null)).isZero();
  }

  @Test
  void scheduleCountsSkippedTicksAndIsStuckUntilItCreatesAJob() {
    putSchedule(unserved(JobOptions.builder()), Schedule.Origin.CLIENT);
    JobId first = tickAfter(HOUR).getFirst();
    for (int turn = 1; turn <= 2; turn++) {
      assertThat(tickAfter(HOUR)).containsExactly(first);
      assertSkips(turn, first.toString());
      assertThat(storageOf(requester.store).schedules().outlook().stuck()).isEqualTo(turn - 1);
    }
    cancel(first);
    assertThat(schedule().lastStatus()).isEqualTo(JobStatus.CANCELLED);
    assertThat(tickAfter(HOUR)).hasSize(2);
    assertThat(storageOf(requester.store).schedules().outlook().stuck()).isZero();
  }

  @Test
  void pausedScheduleRunsOnlyManuallyAndDoesNotCatchUpOnMissedTicks() {
    putHourlySchedule();
    requester.schedules.setPaused(schedule(), true);
    putHourlySchedule();
    assertThat(tickAfter(HOUR.multipliedBy(3))).isEmpty();

    Schedule stale = schedule();
    JobId byHand = requester.schedules.run(stale).orElseThrow().id();
    assertThat(requester.schedules.run(stale)).isEmpty();
    assertThat(requester.schedules.run(schedule())).isEmpty();
    requester.succeed(byHand);

    requester.schedules.setPaused(schedule(), false);
    assertThat(tickAfter(MINUTE)).containsExactly(byHand);
    assertThat(tickAfter(HOUR)).hasSize(2);
    assertThat(schedule().skips()).isNull();
  }

  @Test
  void scheduleKeepsItsWaitingJobIfOnlyTheTraceDiffers() {
    queues().setPaused(MAIL, true);
    putSchedule(mail(JobOptions.builder()), Schedule.Origin.CLIENT);
    JobId waiting = tickAfter(HOUR).getFirst();
    Schedule.Definition stored = requireNonNull(schedule().definition());
    JobSpec job = stored.job();
    JobOptions traced =
        job.options().toBuilder()
            .trace(
                TraceParent.parse("00-" + "1".repeat(32) + "-" + "2".repeat(16) + "-01")
                    .orElseThrow())
            .build();
    JobSpec template = new JobSpec(job.id(), job.type(), job.payload(), traced, null, job.client());

    storageOf(requester.store)
        .schedules()
        .put(
            schedule().id(),
            Schedule.Origin.CLIENT,
            stored.recurrence(),
            requester.peer.admission().entry(template),
            clock.instant(),
            null);
    putSchedule(mail(JobOptions.builder()), Schedule.Origin.CLIENT);

    queues().setPaused(MAIL, false);
    requester.succeed(waiting);
  }

  @Test
  void scheduleUpdateCancelsAnUnstartedJobOnlyIfTheJobDefinitionChanged() {
    putSchedule(unserved(JobOptions.builder()), Schedule.Origin.CLIENT);
    JobId mistyped = tickAfter(HOUR).getFirst();
    putSchedule(mail(JobOptions.builder()), Schedule.Origin.CLIENT);
    assertCancelledUnrun(mistyped, "schedule was changed");

    queues().setPaused(MAIL, true);
    JobId corrected = tickAfter(HOUR).getFirst();
    putSchedule(mail(JobOptions.builder()), Schedule.Origin.CLIENT);
    putSchedule(mail(JobOptions.withDelivery(Delivery.AT_LEAST_ONCE)), Schedule.Origin.CLIENT);
    queues().setPaused(MAIL, false);
    requester.dial(corrected, 1);
    putHourlySchedule();
    requester.succeed(corrected);
  }

  @Test
  void scheduleStopsWhileItsKeyIsRevoked() {
    AtomicBoolean isRevoked = new AtomicBoolean(true);
    requester.schedules.start(_ -> Optional.of("It was revoked.").filter(_ -> isRevoked.get()));
    putHourlySchedule();
    assertThat(requester.schedules.obstacle(schedule())).isEmpty();
    putSchedule(mail(JobOptions.builder()), Schedule.Origin.KEY);
    assertThat(tickAfter(HOUR)).isEmpty();
    assertSkips(1, "revoked");
    assertThat(requester.schedules.run(schedule())).isEmpty();

    isRevoked.set(false);
    assertThat(tickAfter(HOUR)).hasSize(1);
  }

  @Test
  void pausedQueueFinishesRunningJobsAndStartsNoneAlsoAfterARestart() {
    JobId running = requester.submit(mail(JobOptions.builder()));
    requester.dial(running, 1);
    queues().setPaused(MAIL, true);
    JobId job = requester.submit(mail(JobOptions.builder()));
    JobId batch = requester.submit(mails(1));
    requester.succeed(running);
    restart();
    assertStarts(0);

    queues().setPaused(MAIL, false);
    requester.succeed(job);
    requester.succeed(batch);
  }

  @Test
  void timeoutCountsAnewFromTheEndOfAPause() {
    JobId before = requester.submit(unserved(JobOptions.builder().timeout(HOUR)));
    queues().setPaused(UNSERVED, true);
    JobId during = requester.submit(unserved(JobOptions.builder().timeout(HOUR)));
    List<JobId> both = List.of(before, during);
    assertUnfinishedAfter(Duration.ZERO, both);
    assertUnfinishedAfter(HOUR.multipliedBy(5), both);
    restart();
    assertUnfinishedAfter(MINUTE.multipliedBy(30), both);

    queues().setPaused(UNSERVED, false);
    assertUnfinishedAfter(MINUTE.multipliedBy(50), both);
    clock.jump(MINUTE.multipliedBy(11));
    both.forEach(job -> awaitEnd(job, JobStatus.REFUSED));
  }

  @Test
  void jobRunsAfterAPauseThatWasLongerThanItsTimeout() {
    queues().setPaused(MAIL, true);
    JobId job = requester.submit(mail(JobOptions.builder().timeout(HOUR)));
    assertUnfinishedAfter(Duration.ZERO, List.of(job));
    clock.jump(HOUR.multipliedBy(5));
    queues().setPaused(MAIL, false);
    requester.succeed(job);
  }

  @Test
  void awardThatTheStoreRefusesSendsNoPayloadAndCostsNoAttempt() {
    requester.succeed(requester.submit(mail(JobOptions.builder())));
    // A job is awarded at its submission only if a slot is ready, which no test can force. Each
    // round
    // checks the guarantee, and one of them must have had such an award.
    assertThat(IntStream.rangeClosed(1, 10).anyMatch(this::pauseDuringSubmission)).isTrue();
  }

  /** Submits a mail after so many others, and returns whether the pause has met its award. */
  private boolean pauseDuringSubmission(int earlier) {
    int active = requester.peer.snapshot().activeJobs();
    // This pause commits only after the scheduler has made its award.
    CompletableFuture<Void> awarded = new CompletableFuture<>();
    var pause =
        requester
            .database
            .writer()
            .submit(
                rows -> {
                  awarded.join();
                  rows.execute(
                      TestSql.of(
                          rows,
                          "INSERT INTO queues (type, paused, changed_at) VALUES ('mail', 1, 0) ON"
                              + " CONFLICT (type) DO UPDATE SET paused = 1"));
                });
    var submitted =
        CompletableFuture.supplyAsync(
            () -> requester.submit(mail(JobOptions.builder().delivery(Delivery.AT_MOST_ONCE))),
            Thread::startVirtualThread);
    boolean wasAwarded = true;
    try {
      Awaitility.await()
          .atMost(Duration.ofSeconds(1))
          .pollInterval(Duration.ofMillis(5))
          .until(() -> requester.peer.snapshot().activeJobs() > active);
    } catch (ConditionTimeoutException _) {
      wasAwarded = false;
    } finally {
      awarded.complete(null);
    }
    pause.join();
    JobId job = submitted.join();
    assertStarts(earlier);
    assertThat(job(job).attempts()).isEmpty();

    queues().setPaused(MAIL, false);
    requester.succeed(job);
    assertThat(job(job).attempts()).hasSize(1);
    return wasAwarded;
  }

  @Test
  void rateLimitIsASlidingWindowAndCanBeRemoved() {
    queues().setRateLimit(MAIL, new Queues.Rate(3, HOUR));
    requester.submit(mail(JobOptions.builder()));
    assertStarts(1);
    clock.jump(MINUTE.multipliedBy(30));
    for (int i = 0; i < 6; i++) {
      requester.submit(mail(JobOptions.builder()));
    }
    assertStarts(3);
    clock.jump(MINUTE.multipliedBy(29));
    assertStarts(3);
    clock.jump(MINUTE.multipliedBy(2));
    assertStarts(4);

    queues().setRateLimit(MAIL, null);
    assertStarts(7);
  }

  @Test
  void rateLimitCountsEachAttemptAndSurvivesARestart() {
    queues().setRateLimit(MAIL, new Queues.Rate(1, HOUR));
    JobId job =
        requester.submit(mail(JobOptions.builder().backoff(new BackoffPolicy(MINUTE, MINUTE))));
    requester.fail(job, 1);
    await(() -> waitOf(job).isPresent());
    restart();
    clock.jump(MINUTE.multipliedBy(5));
    assertStarts(0);
    clock.jump(HOUR);
    requester.dial(job, 2);
  }

  @Test
  void rateLimitCountsTheItemsOfABatch() {
    queues().setRateLimit(MAIL, new Queues.Rate(3, HOUR));
    requester.awaitPass();
    requester.submit(mails(500));
    assertStarts(3);
    clock.jump(HOUR.plus(MINUTE));
    assertStarts(6);
  }

  @Test
  void uniqueKeyGivesTheFirstJobOfItsClientAndType() {
    JobId first = requester.submit(at(HOUR).uniqueKey("u"));
    requester.submit(request("bob", at(HOUR).uniqueKey("u")));
    requester.submit(mail(at(HOUR).uniqueKey("u")));
    restart();
    var later =
        new JobRequest(
            ECHO, content("y"), JobOptions.builder().uniqueKey("u").build(), "ada", "once");
    assertRepeats(later, first);
    assertWaits(first, Reason.TIME);
    assertThat(requester.peer.payload(first)).contains(content("x"));

    cancel(first);
    assertRepeats(later, first);
    assertThat(requester.submit(at(HOUR).uniqueKey("u"))).isNotEqualTo(first);
  }

  @Test
  void uniqueKeyIsFreedForGoodByTheFirstAward() {
    JobId first =
        requester.submit(
            JobOptions.builder().uniqueKey("u").backoff(new BackoffPolicy(HOUR, HOUR)));
    requester.fail(first, 1);
    await(() -> waitOf(first).isPresent());
    JobId second = requester.submit(at(HOUR).uniqueKey("u"));
    cancel(first);
    assertRepeats(request("ada", at(HOUR).uniqueKey("u")), second);
  }

  @Test
  void uniqueKeysInBulkGiveTheSameJobsAlsoWhenTheCallIsRepeated() {
    JobId old = requester.submit(at(HOUR).uniqueKey("old"));
    List<JobRequest> bulk =
        Stream.of("old", "new", "new")
            .map(
                key ->
                    new JobRequest(
                        ECHO, content("x"), at(HOUR).uniqueKey(key).build(), "ada", "bulk"))
            .toList();
    List<JobId> ids = submitAll(bulk);
    assertThat(ids).containsExactly(old, ids.getLast(), ids.getLast());
    awaitCount(2);
    cancel(ids.getLast());
    assertThat(submitAll(bulk)).isEqualTo(ids);
  }

  @Test
  void afterAnyWaitsForAllPredecessorsToEndWhileAfterStillRequiresSuccess() {
    JobId failing = requester.submit(JobOptions.builder().maxAttempts(1));
    JobId batch = requester.submit(batch(at(HOUR)));
    JobId summary = requester.submit(JobOptions.builder().afterAny(List.of(failing, batch)));
    JobId strict = requester.submit(after(failing).afterAny(List.of(failing, batch)));
    requester.fail(failing, 1);
    assertCancelledUnrun(strict, "ended as FAILED");
    assertWaits(summary, Reason.PREDECESSOR);

    cancel(batch);
    requester.succeed(summary);
    requester.succeed(requester.submit(JobOptions.builder().afterAny(List.of(failing))));
  }

  @Test
  void retryMakesNoSuccessorAndAChainIsRetriedJobByJob() throws Exception {
    List<JobId> chain = new ArrayList<>(List.of(requester.submit(at(HOUR))));
    while (chain.size() < 3) {
      chain.add(requester.submit(after(chain.getLast())));
    }
    cancel(chain.getFirst());
    awaitEnd(chain.getLast(), JobStatus.CANCELLED);

    for (JobId job : chain) {
      assertThat(requester.store.retriedBy(job)).isEmpty();
      var _ = retry(job);
    }

    assertWaits(latestRetry(chain.getLast()), Reason.PREDECESSOR);
    clock.jump(HOUR);
    chain.forEach(job -> requester.succeed(latestRetry(job)));
  }

  @Test
  void retryWaitsOnlyForThosePredecessorsWhoseLatestRetryIsUnfinished() throws Exception {
    JobId flaky = requester.submit(JobOptions.builder());
    JobId other = requester.submit(JobOptions.builder().maxAttempts(1));
    JobId successor = requester.submit(after(flaky, other));
    requester.fail(other, 1);
    awaitEnd(successor, JobStatus.CANCELLED);
    requester.succeed(retry(other));
    cancel(flaky);
    JobId second = retry(flaky);
    cancel(second);
    JobId third = retry(second);

    JobId retry = retry(successor);

    assertThat(job(retry).spec().options().after()).containsExactly(third);
    requester.succeed(third);
    requester.succeed(retry);
  }

  private JobId latestRetry(JobId job) {
    return requester.store.retriedBy(job).map(this::latestRetry).orElse(job);
  }

  @Test
  void retryWaitsForTheLatestRetryOfItsPredecessorOrIsRefused() throws Exception {
    JobId charge = requester.submit(JobOptions.builder().maxAttempts(1));
    JobId ship = requester.submit(after(charge));
    requester.fail(charge, 1);
    assertCancelledUnrun(ship, charge.toString());
    assertThatExceptionOfType(Retries.NotRetriedException.class)
        .isThrownBy(() -> retry(ship))
        .withMessageContaining(charge + ", which is dead");

    JobId secondCharge = retry(charge);
    JobId secondShip = retry(ship);
    requester.fail(secondCharge, 1);
    assertCancelledUnrun(secondShip, secondCharge.toString());
    assertThat(retry(ship)).isEqualTo(secondShip);

    requester.succeed(retry(secondCharge));
    requester.succeed(retry(secondShip));
  }

  @Test
  void retryKeepsATimeInTheFuture() throws Exception {
    JobId job = requester.submit(at(HOUR));
    cancel(job);
    JobId retry = retry(job);
    assertWaits(retry, Reason.TIME);
    clock.jump(HOUR);
    requester.succeed(retry);
  }

  @Test
  void seriesEndsAtItsHundredthRetryAndIsDeletedAsOne() throws Exception {
    JobId first = cancelled(at(HOUR));
    JobId latest = first;
    for (int retries = 0; retries < 100; retries++) {
      latest = retry(latest);
      cancel(latest);
    }

    assertNotRetried(latest, "100 times");
    assertThat(new Retries(requester.store, requester.peer).retry(job(first), JobOptions.DEFAULTS))
        .isInstanceOf(Submission.Repeated.class);
    assertThat(requester.peer.delete(List.of(latest))).hasSize(101);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retryDropsTheDependencyOnAPredecessorThatSucceededAndWasDeleted(boolean isCancelledFirst)
      throws Exception {
    JobId predecessor = requester.submit(JobOptions.builder());
    JobId successor = requester.submit(at(HOUR).after(List.of(predecessor)));
    if (isCancelledFirst) {
      cancel(successor);
    }
    requester.succeed(predecessor);
    assertThat(requester.peer.delete(List.of(predecessor))).hasSize(1);
    cancel(successor);

    assertThat(job(retry(successor)).spec().options().predecessors()).isEmpty();
  }

  @Test
  void retryIsRefusedIfItsPredecessorWasDeletedWithoutASuccess() {
    JobId predecessor = cancelled(at(HOUR));
    JobId successor = requester.submit(after(predecessor));
    awaitEnd(successor, JobStatus.CANCELLED);
    assertThat(requester.peer.delete(List.of(predecessor))).hasSize(1);

    assertNotRetried(successor, predecessor + ", which has been deleted");
  }

  @Test
  void retryIsRefusedIfAnEarlierBuildDeletedTheRetryOfItsPredecessor() throws Exception {
    JobId predecessor = cancelled(at(HOUR));
    JobId successor = requester.submit(after(predecessor));
    awaitEnd(successor, JobStatus.CANCELLED);
    JobId stored = retry(predecessor);
    cancel(stored);
    JobId deleted = retry(stored);
    cancel(deleted);
    deleteBehindTheCache(deleted);
    // The migration makes the last stored job the latest of its series, and keeps its retried_by.
    String migrate = "UPDATE jobs SET kept_as = NULL WHERE id = ?";
    requester
        .database
        .writer()
        .submit(rows -> rows.add(TestSql.of(rows, migrate, (Object) Columns.id(stored))))
        .join();

    assertNotRetried(successor, deleted + ", which has been deleted");
    assertThat(new Deletions(requester.store, requester.peer).delete(job(predecessor)))
        .as("a refused deletion names the job that can be deleted")
        .hasValueSatisfying(refusal -> assertThat(refusal).contains(stored.toString()));
  }

  @Test
  void retryWithAfterAnyIsAlwaysAcceptedAndWaitsForTheLatestRetryOfAPredecessor() throws Exception {
    JobId dead = cancelled(at(HOUR));
    JobId deleted = cancelled(at(HOUR));
    JobId retried = cancelled(JobOptions.builder());
    JobId summary = cancelled(at(MINUTE).afterAny(List.of(dead, deleted, retried)));
    assertThat(requester.peer.delete(List.of(deleted))).hasSize(1);
    JobId unfinished = retry(retried);

    JobId retry = retry(summary);

    assertThat(job(retry).spec().options().afterAny()).containsExactly(dead, unfinished);
    assertWaits(retry, Reason.PREDECESSOR);
  }

  @Test
  void retryNeedsThePayloadFromJobOnlyUntilItsResultHasBeenPiped() throws Exception {
    JobId source = requester.submit(JobOptions.builder());
    JobRequest piping =
        new JobRequest(
            ECHO,
            JobRequest.PENDING_PAYLOAD,
            JobOptions.builder().payloadFrom(source).build(),
            "ada",
            null);
    JobId early = requester.submit(piping);
    JobId late = requester.submit(piping);
    cancel(early);
    cancel(late);
    requester.succeed(source);

    JobId piped = retry(early);
    requester.dial(piped, 1);
    cancel(piped);
    assertThat(requester.peer.delete(List.of(source))).hasSize(1);

    assertThat(requester.peer.payload(retry(piped)).orElseThrow().bytes().text()).isEqualTo("done");
    assertNotRetried(late, source + ", which has been deleted");
  }

  @Test
  void predecessorThatIsDeletedDuringASubmissionIsRefusedLikeAnUnknownOne() {
    Admission admission = requester.peer.admission();
    JobId first = cancelled(at(HOUR));
    JobId second = cancelled(at(HOUR));
    Submission unavailable = Submitter.unavailable(StoreFault.UNAVAILABLE);
    assertThat(admission.admit(request("ada", after(first)), _ -> unavailable))
        .isEqualTo(unavailable);

    Submission single =
        admission.admit(
            request("ada", after(first)),
            _ -> {
              deleteBehindTheCache(first);
              return unavailable;
            });
    BulkSubmission bulk =
        admission.admitAll(
            List.of(request("ada", at(HOUR)), request("ada", after(second))),
            _ -> {
              deleteBehindTheCache(second);
              return Optional.of(new BulkSubmission.Refused(0, unavailable));
            });

    assertThat(single).isInstanceOf(Submission.OutOfRange.class);
    assertThat(bulk)
        .isInstanceOfSatisfying(
            BulkSubmission.Refused.class,
            refused -> {
              assertThat(refused.index()).isOne();
              assertThat(refused.reason()).isInstanceOf(Submission.OutOfRange.class);
            });
  }

  /** Deletes a job as another requester does, whose notification has not arrived yet. */
  private void deleteBehindTheCache(JobId job) {
    requester
        .database
        .writer()
        .submit(
            rows ->
                rows.add(
                    TestSql.of(rows, "DELETE FROM jobs WHERE id = ?", (Object) Columns.id(job))))
        .join();
  }

  private JobId cancelled(JobOptionsBuilder options) {
    JobId job = requester.submit(options);
    cancel(job);
    return job;
  }

  private void assertNotRetried(JobId job, String reason) {
    assertThatExceptionOfType(Retries.NotRetriedException.class)
        .isThrownBy(() -> retry(job))
        .withMessageContaining(reason);
  }

  @Test
  void jobsOfAConcurrencyKeyAreListedAndCancelledTogether() {
    List<JobId> jobs = Stream.generate(() -> requester.submit(key("k", 1))).limit(3).toList();
    JobId other = requester.submit(key("other", 1));
    requester.submit(request("bob", key("k", 1)));
    requester.dial(jobs.getFirst(), 1);
    var query = JobQuery.builder(10).submitter("ada").concurrencyKey("k").build();
    List<Job> found = requester.store.list(query).jobs();
    assertThat(found).map(Job::id).containsExactlyInAnyOrderElementsOf(jobs);

    requester.peer.cancelAll(found.stream().map(Job::spec).toList(), "no need");
    awaitEnd(jobs.getFirst(), JobStatus.CANCELLED);
    jobs.subList(1, 3).forEach(job -> assertCancelledUnrun(job, "no need"));
    requester.succeed(other);
  }

  Queues queues() {
    return storageOf(requester.store).queues();
  }

  /** No jump of the clock may end its attempt, because the retry would be another start. */
  static JobRequest mail(JobOptionsBuilder options) {
    return new JobRequest(MAIL, content("x"), options.attemptTimeout(YEAR).build(), "ada", null);
  }

  private static JobRequest mails(int count) {
    Content items = Content.of(ListTypes.ITEMS, "1\n".repeat(count).getBytes(UTF_8));
    return new JobRequest(
        MAIL, items, JobOptions.builder().attemptTimeout(YEAR).build(), "ada", null);
  }

  /** Checks how many mails the running requesters have sent to the worker. */
  void assertStarts(int expected) {
    IntSupplier starts = () -> started.stream().mapToInt(one -> one.mailsSent.size()).sum();
    requester.awaitPass();
    await(() -> starts.getAsInt() >= expected);
    requester.awaitPass();
    assertThat(starts.getAsInt()).isEqualTo(expected);
  }

  private void assertUnfinishedAfter(Duration jump, List<JobId> jobs) {
    clock.jump(jump);
    requester.succeed(requester.submit(key("marker", 1)));
    assertThat(jobs).map(id -> job(id).status()).noneMatch(JobStatus::isFinal);
  }

  void assertRepeats(JobRequest request, JobId job) {
    assertThat(requester.peer.submit(request))
        .isInstanceOfSatisfying(
            Submission.Repeated.class, same -> assertThat(same.job().id()).isEqualTo(job));
  }

  private List<JobId> submitAll(List<JobRequest> requests) {
    return ((BulkSubmission.Accepted) requester.peer.submitAll(requests))
        .jobs().stream().map(Job::id).toList();
  }

  private JobId retry(JobId dead) throws Retries.NotRetriedException {
    var _ = new Retries(requester.store, requester.peer).retry(job(dead), JobOptions.DEFAULTS);
    return requester.store.retriedBy(dead).orElseThrow();
  }

  private Schedule schedule() {
    return requester.schedules.find(new Schedule.Id(SCHEDULE, "ada")).orElseThrow();
  }

  private void assertSkips(int count, String reason) {
    Schedule.Skips skips = requireNonNull(schedule().skips());
    assertThat(skips.count()).isEqualTo(count);
    assertThat(skips.reason()).contains(reason);
  }

  static JobOptionsBuilder key(String key, int limit) {
    return JobOptions.builder().concurrency(new Concurrency(key, limit));
  }

  JobOptionsBuilder at(Duration fromNow) {
    return JobOptions.builder().runAt(clock.instant().plus(fromNow));
  }

  private static JobOptionsBuilder after(JobId... predecessors) {
    return JobOptions.builder().after(List.of(predecessors));
  }

  private static JobRequest request(String client, JobOptionsBuilder options) {
    return new JobRequest(ECHO, content("x"), options.build(), client, null);
  }

  private static JobRequest batch(JobOptionsBuilder options) {
    Content item = Content.of(ListTypes.ITEMS, "1\n".getBytes(UTF_8));
    return new JobRequest(ECHO, item, options.build(), "ada", null);
  }

  void putHourlySchedule() {
    putSchedule("0 * * * *");
  }

  private void putSchedule(JobRequest job, Schedule.Origin origin) {
    Cron hourly = new Cron("0 * * * *", ZoneOffset.UTC);
    assertThat(requester.schedules.put(SCHEDULE, hourly, job, origin, null))
        .isInstanceOf(ScheduleService.Stored.class);
  }

  private void putSchedule(String expression) {
    putSchedule(new Cron(expression, ZoneOffset.UTC), null);
  }

  private void putSchedule(Recurrence recurrence, @Nullable Boolean isPaused) {
    JobRequest job = request("ada", JobOptions.builder().timeout(YEAR));
    assertThat(requester.schedules.put(SCHEDULE, recurrence, job, Schedule.Origin.CLIENT, isPaused))
        .isInstanceOf(ScheduleService.Stored.class);
  }

  private List<JobId> tickAfter(Duration jump) {
    clock.jump(jump);
    var _ = requester.schedules.tick();
    return jobsOfSchedule();
  }

  /** The newest first. */
  List<JobId> jobsOfSchedule() {
    JobQuery query =
        StoredJobs.query(null, null, null, null, null, Map.of(Schedule.LABEL, SCHEDULE));
    return requester.store.list(query).jobs().stream().map(Job::id).toList();
  }

  Job job(JobId id) {
    return requester.store.find(id).orElseThrow();
  }

  Optional<Wait> waitOf(JobId job) {
    return requester.store.queue().waitOf(job);
  }

  void cancel(JobId job) {
    requester.peer.cancel(job, "no need");
    awaitEnd(job, JobStatus.CANCELLED);
  }

  private Job awaitEnd(JobId job, JobStatus status) {
    await(() -> job(job).status().isFinal());
    assertThat(job(job).status()).isEqualTo(status);
    return job(job);
  }

  void assertWaits(JobId job, Reason reason) {
    requester.awaitPass();
    assertThat(waitOf(job).map(Wait::reason)).contains(reason);
    assertThat(job(job).status()).isEqualTo(JobStatus.SCHEDULED);
  }

  private void assertCancelledUnrun(JobId id, String reason) {
    Job job = awaitEnd(id, JobStatus.CANCELLED);
    assertThat(job.attempts()).isEmpty();
    assertThat(requireNonNull(requireNonNull(job.outcome()).failure()).detail()).contains(reason);
  }

  static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(5))
        .until(condition);
  }

  private void restart() {
    requester.stop();
    requester = start(1);
  }

  Requester start(int number) {
    return start(number, StoredJobs.CONFIG.lease());
  }

  Requester start(int number, Duration lease) {
    started.add(new Requester(peer(number), lease));
    return started.getLast();
  }

  /** The limits of time are so long that no jump of the clock ends an attempt. */
  private static CoordinationConfig bounds(JobQueueLimits memory, StoreLimits limits) {
    return new CoordinationConfig(
        25, SelectionPolicy.SOONEST, YEAR, YEAR, memory, limits, 1_000, Duration.ZERO);
  }

  /**
   * Stands still between its jumps. It begins at a full hour that is ahead of the system's clock.
   */
  static final class JumpingClock implements InstantSource {
    private final AtomicReference<Instant> now =
        new AtomicReference<>(
            Instant.now().plus(3, ChronoUnit.HOURS).truncatedTo(ChronoUnit.HOURS));
    private final AtomicLong skippedNanos = new AtomicLong();

    void jump(Duration by) {
      skippedNanos.addAndGet(Math.max(0, by.toNanos()));
      now.updateAndGet(before -> before.plus(by));
    }

    @Override
    public Instant instant() {
      return requireNonNull(now.get());
    }

    /** The clock of a scheduler, which runs, and follows the jumps ahead. */
    MonotonicClock monotonic() {
      return new MonotonicClock(this, () -> System.nanoTime() + skippedNanos.get());
    }
  }

  /** A requester whose worker bids for every offer, and confirms every award. */
  final class Requester {
    final PeerId id;
    final Database database = database();
    final SqlJobStore store;
    final PeerCoordination peer;
    final Schedules schedules;
    private final PeerFixture fixture;
    volatile boolean reachesWorker = true;

    private final Set<AttemptId> mailAwards = ConcurrentHashMap.newKeySet();

    /** After a jump of the clock, the requester sends the payload of the same attempt again. */
    private final Set<AttemptId> mailsSent = ConcurrentHashMap.newKeySet();

    private Requester(PeerId id, Duration lease) {
      this.id = id;
      store =
          JobStores.open(
              database, id, JobStores.config(YEAR.multipliedBy(9), 1_000, 1 << 20, lease), clock);
      FakeNetwork network = new FakeNetwork(id);
      network.onSend(sent -> answers(sent).forEach(network.events()::schedulerEvent));
      fixture =
          new PeerFixture(
              network,
              bounds,
              setup -> setup.store(store).clock(clock.monotonic()).random(new SecureRandom()));
      peer = fixture.peer;
      storageOf(store).startParentWatch(peer.childPolicy());
      schedules = new Schedules(storageOf(store).schedules(), peer, clock);
    }

    private void countMails(Object sent) {
      if (sent instanceof Dial dial && dial.job().type().equals(MAIL)) {
        mailAwards.add(dial.attempt());
      } else if (sent instanceof SchedulerEffect.SendPayload payload
          && mailAwards.contains(payload.attempt())) {
        mailsSent.add(payload.attempt());
      }
    }

    private List<SchedulerEvent> answers(Object sent) {
      countMails(sent);
      return switch (sent) {
        case Offer offer when !reachesWorker || offer.type().equals(UNSERVED) ->
            List.of(new SchedulerEvent.OfferPublished(offer.id(), 1, 1));
        case Offer offer ->
            List.of(
                new SchedulerEvent.OfferPublished(offer.id(), 1, 1),
                new SchedulerEvent.BidReceived(
                    new Bid(
                        offer.id(),
                        peer(9),
                        new ReservationId(offer.id()),
                        16,
                        null,
                        MINUTE,
                        1 << 20,
                        new Load(0, 16, 16, 0, 0),
                        null,
                        Attributes.NONE,
                        null)));
        case Dial dial -> List.of(new AttemptEvent.AwardConfirmed(dial.attempt()));
        default -> List.of();
      };
    }

    JobId submit(JobOptionsBuilder options) {
      return submit(request("ada", options));
    }

    JobId submit(JobRequest request) {
      return fixture.submit(request).id();
    }

    /** Lets a job of its own through the store, so that all that was due before is released. */
    void awaitPass() {
      JobId marker = submit(key(UUID.randomUUID().toString(), 1));
      await(() -> store.queue().waitOf(marker).isEmpty());
    }

    /** Waits until an attempt of a job, or of an item of a batch, is under way. */
    Dial dial(JobId job, int attempt) {
      awaitPass();
      Dial award =
          fixture.network.sent(
              Dial.class,
              dial ->
                  dial.attempt().number() == attempt
                      && (job.equals(dial.job().id()) || job.equals(dial.job().parent())));
      fixture.network.sent(
          SchedulerEffect.SendPayload.class, sent -> sent.attempt().equals(award.attempt()));
      return award;
    }

    void succeed(JobId job) {
      succeed(job, content("done"));
    }

    private void succeed(JobId job, Content result) {
      fixture.deliver(dial(job, 1), result);
      awaitEnd(job, JobStatus.SUCCEEDED);
    }

    private void finish(Dial award, Content result) {
      fixture.network.sent(
          SchedulerEffect.SendPayload.class, sent -> sent.attempt().equals(award.attempt()));
      fixture.deliver(award, result);
    }

    void fail(JobId job, int attempt) {
      Failure failure = Failure.transientFailure(FailureCode.WORK_FAILED, "out of luck");
      fixture.tell(
          new AttemptEvent.WorkFailed(dial(job, attempt).attempt(), failure, true, MINUTE));
    }

    void stop() {
      started.remove(this);
      schedules.close();
      fixture.close();
      store.close();
      database.close();
    }

    /** Stops without another write, and lets the lease expire at once. */
    void die() {
      database
          .writer()
          .submit(rows -> rows.add(TestSql.of(rows, "UPDATE owners SET lease_until = 0")))
          .join();
      database.close();
      stop();
    }
  }

  /** Claims jobs, and then does nothing with them. */
  private static final class IdleOwner implements JobStore.Ownership {
    @Override
    public boolean mayClaim() {
      return true;
    }

    @Override
    public void report(SchedulerEvent news) {}

    @Override
    public void lost() {}

    @Override
    public void regained() {}
  }
}
