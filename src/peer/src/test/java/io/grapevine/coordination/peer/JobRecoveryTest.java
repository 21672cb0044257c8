package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.peer;
import static io.grapevine.testing.CoordinationSamples.request;
import static io.grapevine.testing.JobSamples.reservation;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.message.Offer;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.storage.backend.JobStores;
import io.grapevine.storage.backend.StoredJobs;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.DamagedSource;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.TestComponents;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Jobs that are taken up from the store: after a restart, a failure, or from somebody else. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class JobRecoveryTest {
  private static final Duration LIMIT = Duration.ofSeconds(5);
  private static final Content RESULT = content("result");
  private static final JobId JOB = JobId.at(System.currentTimeMillis(), 0, 7);
  private static final AttemptId ATTEMPT = new AttemptId(JOB, 1);

  private final HeldStore jobStore = new HeldStore();
  private final List<PeerFixture> benches = new ArrayList<>();

  @AfterEach
  void stop() {
    jobStore.release();
    benches.forEach(PeerFixture::close);
  }

  @Test
  void restartedRequesterDialsTheAwardedWorkerFirst() throws InterruptedException {
    jobStore.finding(history(awarded()));
    PeerFixture bench = start();
    SchedulerEffect.Dial dial = bench.network.sent(SchedulerEffect.Dial.class);
    assertThat(dial.attempt()).isEqualTo(ATTEMPT);
    assertThat(dial.worker()).isEqualTo(peer(1));
    assertThat(bench.network.all()).noneMatch(Offer.class::isInstance);
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> assertThat(bench.peer.snapshot().activeJobs()).isEqualTo(1));
    bench.tell(new AttemptEvent.AwardConfirmed(ATTEMPT));
    bench.deliver(dial, RESULT);
    assertThat(bench.peer.await(JOB, LIMIT).orElseThrow().status()).isEqualTo(JobStatus.SUCCEEDED);
    bench.network.sent(SchedulerEffect.AcknowledgeResult.class);
    assertThat(bench.peer.store().history(JOB)).hasAtLeastOneElementOfType(JobEvent.Resumed.class);
  }

  @Test
  void resultThatWasLostWithARestartIsAskedForAgain() {
    Instant now = Instant.now();
    jobStore.finding(
        history(
            awarded(),
            new JobEvent.AttemptStarted(JOB, now, ATTEMPT, true),
            new JobEvent.AttemptEnded(JOB, now, ATTEMPT, AttemptEnd.SUCCEEDED, "", null)));
    assertThat(start().network.sent(SchedulerEffect.Dial.class).attempt()).isEqualTo(ATTEMPT);
  }

  @Test
  void restartedRequesterOffersAJobWithoutAWorkerAgain() {
    jobStore.finding(history());
    assertThat(nextAwarded(start())).isEqualTo(JOB);
  }

  @Test
  void jobWithADamagedPayloadFailsAndSaysWhy() {
    List<JobEvent> history = history();
    JobSpec spec = JobEvent.submission(history).spec();
    jobStore.finding(
        JobEvent.withSpec(history, spec.withPayload(DamagedSource.of(spec.payload()))));
    PeerFixture bench = start();
    Outcome outcome = bench.network.sent(Outcome.class);
    assertThat(outcome.status()).isEqualTo(JobStatus.FAILED);
    assertThat(outcome.toString()).contains("is damaged on the disk");
    assertThat(bench.network.all()).noneMatch(SchedulerEffect.Dial.class::isInstance);
  }

  @Test
  void resumedJobCanBeCancelled() throws InterruptedException {
    jobStore.finding(history());
    PeerFixture bench = start();
    bench.network.sent(Offer.class);
    bench.peer.cancel(JOB, "");
    assertThat(bench.peer.await(JOB, LIMIT).orElseThrow().status()).isEqualTo(JobStatus.CANCELLED);
  }

  @Test
  void jobOfADeadRequesterIsTakenOver() {
    PeerFixture bench = start();
    jobStore.finding(history());
    jobStore.ownership().report(new SchedulerEvent.Recovered(history()));
    assertThat(nextAwarded(bench)).isEqualTo(JOB);
    await()
        .atMost(LIMIT)
        .until(
            () ->
                bench
                    .peer
                    .store()
                    .find(JOB)
                    .orElseThrow()
                    .requester()
                    .equals(CoordinationSamples.SELF));
  }

  @Test
  void jobIsSuspendedUntilTheStoreWorksAgain() throws InterruptedException {
    PeerFixture bench = start();
    jobStore.feel(new JobStore.Health(StoreFault.FULL, "the disk is full"));
    jobStore.holding(JobEvent.Awarded.class);
    Job job = bench.submit("hello");
    bench.bidFrom(peer(1));
    jobStore.awaitHeld(JobEvent.Awarded.class);
    jobStore.fail();
    bench.network.sent(SchedulerEffect.Detach.class);
    assertThatThrownBy(() -> bench.peer.cancel(job.id(), "it takes too long"))
        .isInstanceOfSatisfying(
            StoreAccessException.class,
            unstored -> assertThat(unstored.fault()).isEqualTo(StoreFault.FULL));
    assertThat(bench.network.all()).noneMatch(SchedulerEffect.SendPayload.class::isInstance);
    assertThat(bench.peer.store().find(job.id()).orElseThrow().status().isFinal()).isFalse();
    jobStore.feel(JobStore.Health.FINE);
    assertThat(bench.peer.await(job.id(), LIMIT).orElseThrow().status())
        .isEqualTo(JobStatus.CANCELLED);
    assertThat(bench.peer.store().history(job.id()))
        .hasAtLeastOneElementOfType(JobEvent.Resumed.class);
  }

  @Test
  void requesterWithoutALeaseChangesNoJob() throws InterruptedException {
    PeerFixture bench = start();
    Job job = bench.submit("hello");
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    jobStore.ownership().lost();
    bench.network.sent(SchedulerEffect.Detach.class);
    assertThat(bench.peer.submit(request("more")))
        .isInstanceOf(Submission.StorageUnavailable.class);
    assertThat(bench.network.all())
        .noneMatch(
            sent -> sent instanceof Outcome || sent instanceof SchedulerEffect.AbandonAttempt);
    jobStore.ownership().regained();
    await().atMost(LIMIT).until(() -> dials(bench) == 2);
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    bench.deliver(dial, RESULT);
    assertThat(bench.peer.await(job.id(), LIMIT).orElseThrow().status())
        .isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void suspendedJobResumesAlthoughTheHistoryOfAnotherIsDamaged() {
    jobStore.finding(history(awarded()));
    PeerFixture bench = start();
    bench.network.sent(SchedulerEffect.Dial.class);
    Job intact = bench.submit("hello");
    bench.awardTo(peer(2), intact);
    jobStore.ownership().lost();

    jobStore.damage(JOB);
    jobStore.ownership().regained();

    await().atMost(LIMIT).until(() -> dials(bench) == 3);
    assertThat(bench.network.all())
        .filteredOn(SchedulerEffect.Dial.class::isInstance)
        .map(dial -> ((SchedulerEffect.Dial) dial).attempt().job())
        .containsExactly(JOB, intact.id(), intact.id());
  }

  @Test
  void jobWithoutAWorkerContinuesAfterTheNextStart() {
    PeerFixture bench = start();
    Job job = bench.submit("hello");
    bench.network.sent(Offer.class);
    bench.close();
    assertThat(bench.peer.store().find(job.id()).orElseThrow().status().isFinal()).isFalse();
    assertThat(bench.network.all()).noneMatch(Outcome.class::isInstance);
    PeerFixture successor = start();
    assertThat(nextAwarded(successor)).isEqualTo(job.id());
  }

  @Test
  void runningJobIsNotCancelledByAStopAndContinuesAfterTheNextStart() {
    PeerFixture bench = start(Duration.ofMillis(50), s -> s.store(jobStore));
    Job job = bench.submit("hello");
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    bench.network.sent(SchedulerEffect.SendPayload.class);
    bench.close();
    assertThat(bench.network.all())
        .noneMatch(
            sent -> sent instanceof Outcome || sent instanceof SchedulerEffect.AbandonAttempt);
    SchedulerEffect.Dial again = start().network.sent(SchedulerEffect.Dial.class);
    assertThat(again.attempt()).isEqualTo(dial.attempt());
  }

  @Test
  void jobDoesNotChangeWhileAStoppingPeerWaitsForItsHandlers() {
    PeerFixture bench = start(Duration.ofMillis(50), s -> s.store(jobStore));
    Job job = bench.submit("hello");
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    AtomicBoolean isHeard = new AtomicBoolean(true);
    bench.runner.onClose =
        () ->
            isHeard.set(
                bench
                    .network
                    .events()
                    .schedulerEvent(new AttemptEvent.DialFailed(dial.attempt(), "closed")));
    bench.close();
    assertThat(isHeard).isFalse();
  }

  @Test
  void waitingClientGetsItsAnswerWhenThePeerStops() throws Exception {
    PeerFixture bench = start();
    Job job = bench.submit("hello");
    bench.network.sent(Offer.class);
    CompletableFuture<Job> answer = new CompletableFuture<>();
    Thread.startVirtualThread(() -> answer.complete(awaited(bench, job)));
    await().atMost(LIMIT).until(() -> bench.peer.snapshot().watches() == 1);
    bench.close();
    assertThat(answer.get(5, TimeUnit.SECONDS).status().isFinal()).isFalse();
  }

  @Test
  void jobWithoutADurableStoreIsCancelledByAStop() {
    PeerFixture bench = start(Duration.ofMillis(50), s -> s);
    Job job = bench.submit("hello");
    bench.network.sent(Offer.class);
    bench.close();
    assertThat(bench.peer.store().find(job.id()).orElseThrow().status())
        .isEqualTo(JobStatus.CANCELLED);
    bench.network.sent(Outcome.class);
  }

  @Test
  void jobThatWaitsInATemporaryDatabaseIsCancelledByAStop() {
    try (Database database = Database.open(DatabaseConfig.of(Database.MEMORY));
        SqlJobStore store =
            JobStores.open(
                database, CoordinationSamples.SELF, StoredJobs.CONFIG, InstantSource.system())) {
      PeerFixture bench = start(Duration.ZERO, s -> s.store(store));
      Job job = bench.submit("hello");
      bench.network.sent(Offer.class);
      bench.close();
      assertThat(store.find(job.id()).orElseThrow().status()).isEqualTo(JobStatus.CANCELLED);
    }
  }

  private PeerFixture start() {
    return start(Duration.ZERO, s -> s.store(jobStore));
  }

  private PeerFixture start(Duration drainLimit, UnaryOperator<TestComponents> change) {
    PeerFixture bench = new PeerFixture(PeerFixture.bounds(10, drainLimit), change);
    benches.add(bench);
    return bench;
  }

  private static Job awaited(PeerFixture bench, Job job) {
    try {
      return bench.peer.await(job.id(), Duration.ofMinutes(1)).orElseThrow();
    } catch (InterruptedException stopped) {
      throw new IllegalStateException(stopped);
    }
  }

  /** Answers the offer, and returns the job that gets the slot. */
  private static JobId nextAwarded(PeerFixture bench) {
    bench.bidFrom(peer(1));
    return bench.network.sent(SchedulerEffect.Dial.class).attempt().job();
  }

  private static long dials(PeerFixture bench) {
    return bench.network.all().stream().filter(SchedulerEffect.Dial.class::isInstance).count();
  }

  private static JobEvent awarded() {
    return new JobEvent.Awarded(
        JOB,
        Instant.now(),
        ATTEMPT,
        peer(1),
        reservation(1),
        JobSamples.TOKEN,
        JobSamples.SLOT_ORIGIN,
        List.of(),
        false,
        null);
  }

  private static List<JobEvent> history(JobEvent... later) {
    JobSpec spec =
        new JobSpec(
            JOB, CoordinationSamples.ECHO, content("hello"), JobSamples.OPTIONS, null, "ada");
    List<JobEvent> history = new ArrayList<>();
    history.add(new JobEvent.Submitted(JOB, Instant.now(), spec, CoordinationSamples.SELF));
    history.addAll(List.of(later));
    return history;
  }
}
