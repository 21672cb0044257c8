package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.message.Bid;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.attempt.Attempt;
import io.grapevine.scheduler.dispatch.Matching;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.Reliability;
import io.grapevine.scheduler.market.Slot;
import io.grapevine.scheduler.market.WaitingJob;
import io.grapevine.scheduler.market.WorkerRegistry;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class MatchingTest {
  private static final Instant ALL_ANSWERED = Instant.EPOCH;

  private final WorkerRegistry registry = new WorkerRegistry(_ -> new Reliability());
  private final Set<Integer> tried = new LinkedHashSet<>();
  private final Map<Integer, Double> workDone = new LinkedHashMap<>();
  private Matching matching = matching(SelectionPolicy.SOONEST);
  private List<Requirement> soft = List.of();
  private Instant now = START;
  private int attempts;

  // Which worker

  @Test
  void choiceNamesTheRuleThatDecided() {
    worker(1, 1, Duration.ofSeconds(4));
    assertThat(reason()).isEqualTo(ChoiceReason.ONLY_AVAILABLE);
    worker(2, 1, Duration.ofSeconds(2));
    assertThat(reason()).isEqualTo(ChoiceReason.SOONEST);
    worker(3, 1, Duration.ofMillis(2_100));
    assertThat(reason()).isEqualTo(ChoiceReason.LEAST_LOADED);
    matching = matching(SelectionPolicy.FAIR);
    assertThat(reason()).isEqualTo(ChoiceReason.LEAST_WORK);
  }

  @Test
  void soonestResultWins() {
    worker(1, 1, Duration.ofSeconds(4));
    worker(2, 1, Duration.ofSeconds(2));
    worker(3, 1, Duration.ofSeconds(3));
    assertThat(choose(9)).contains(2);
  }

  @Test
  void leastUsedOfEquallySoonWorkersWins() {
    registry
        .worker(peer(1))
        .received(bid(1, 2, new Load(2, 0, 4, 0, 0)), JobSamples.SLOT_ORIGIN, now);
    registry
        .worker(peer(2))
        .received(bid(2, 2, new Load(2, 0, 16, 0, 0)), JobSamples.SLOT_ORIGIN, now);
    registry
        .worker(peer(3))
        .received(bid(3, 2, new Load(2, 0, 8, 0, 0)), JobSamples.SLOT_ORIGIN, now);
    assertThat(choose(1)).contains(2);
  }

  /** Each worker takes each part once, so that the hash which breaks ties cannot decide. */
  @ParameterizedTest
  @CsvSource({"1, 2", "2, 1"})
  void leastLoadedOfEquallyUsedWorkersWins(int loaded, int idle) {
    registry
        .worker(peer(loaded))
        .received(bid(loaded, 2, new Load(0, 0, 4, 0.9, 0)), JobSamples.SLOT_ORIGIN, now);
    registry
        .worker(peer(idle))
        .received(bid(idle, 2, new Load(0, 0, 4, 0.1, 0)), JobSamples.SLOT_ORIGIN, now);
    assertThat(choose(1)).contains(idle);
  }

  @ParameterizedTest
  @CsvSource({"1, 2", "2, 1"})
  void newWorkerIsPreferredToAnEqualOneThatHasAlreadyRunAJob(int known, int newcomer) {
    worker(known, 1, Duration.ofSeconds(1));
    run(known);
    worker(newcomer, 1, null);
    assertThat(choose(1)).contains(newcomer);
  }

  @Test
  void workerWithoutAFreeSlotGetsNoJob() {
    assertThat(choose(1)).isEmpty();
    registry.worker(peer(1)).busy(1, now);
    assertThat(choose(1)).isEmpty();
    worker(1, 1, null);
    assertThat(choose(1)).contains(1);
    now = now.plusSeconds(3);
    assertThat(choose(1)).as("the slot has expired").isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"1, 2", "2, 1"})
  void fairPolicyChoosesTheWorkerThatHasDoneTheLeastWork(int fast, int slow) {
    matching = matching(SelectionPolicy.FAIR);
    worker(fast, 1, Duration.ofSeconds(1));
    worker(slow, 2, Duration.ofSeconds(9));
    workDone.put(fast, 15.0);
    workDone.put(slow, 10.0);
    assertThat(choose(1)).contains(slow);
    award(slow);
    assertThat(choose(1)).as("a running job counts as done").contains(fast);
  }

  @Test
  void softRequirementsAreWorthSomeTimeButNotAnyTime() {
    soft = List.of(new Requirement("region", Comparison.EQUALS, "eu"));
    worker(1, 1, Duration.ofSeconds(1));
    worker(2, 1, Duration.ofSeconds(2), Attributes.of(Map.of("region", "eu")));
    assertThat(choose(9)).contains(2);
    worker(2, 1, Duration.ofSeconds(4), Attributes.of(Map.of("region", "eu")));
    assertThat(choose(9)).contains(1);
  }

  // Workers that failed

  @Test
  void workerAtWhichTheJobFailedComesLast() {
    worker(1, 1, Duration.ofSeconds(1));
    worker(2, 1, Duration.ofSeconds(9));
    tried.add(1);
    assertThat(choose(1)).as("and the job does not wait for it").contains(2);
    tried.add(2);
    assertThat(choose(1)).contains(1);
  }

  @Test
  void workerAtWhichTheJobFailedGetsItAgainIfNoOtherIsFree() {
    worker(1, 1, Duration.ofSeconds(1));
    worker(2, 1, Duration.ofSeconds(1));
    award(2);
    tried.add(1);
    assertThat(choose(1)).contains(1);
  }

  @Test
  void workerThatFailedThreeTimesInARowWaitsForItsTrialIfAnotherDoesWell() {
    worker(1, 1, Duration.ofSeconds(1));
    worker(2, 2, Duration.ofSeconds(9));
    award(2);
    registry.worker(peer(2)).occupied(now);
    fail(1, 2);
    assertThat(choose(99)).contains(1);
    fail(1, 1);
    assertThat(choose(99)).contains(2);
    now = now.plusSeconds(1);
    assertThat(choose(99)).as("its trial is due").contains(1);
    registry.worker(peer(1)).reliability().beginTrial(now);
    fail(1, 1);
    assertThat(choose(99)).contains(2);
    fail(2, 3);
    assertThat(choose(99)).as("both keep failing").contains(1);
  }

  /** Only a job on the healthy worker can put the broken one into quarantine. */
  @ParameterizedTest
  @EnumSource(SelectionPolicy.class)
  void workerThatKeepsFailingIsNotPreferredToAFreeOneThatHasNotWorkedRecently(
      SelectionPolicy policy) {
    matching = matching(policy);
    worker(1, 1, Duration.ofSeconds(1));
    worker(2, 1, Duration.ofSeconds(9));
    workDone.put(2, 9.0);
    fail(1, 20);
    assertThat(choose(1)).contains(2);
  }

  /** The second worker fails too, so the first one gets no trial job that could clear it. */
  @Test
  void fasterWorkerStaysPreferredIfBadInputFailsOnBothWorkers() {
    worker(1, 1, Duration.ofSeconds(1));
    worker(2, 1, Duration.ofSeconds(9));
    worker(3, 1, Duration.ofSeconds(99));
    fail(2, 2);
    registry.worker(peer(2)).succeeded(null, now);
    fail(1, 3);
    assertThat(choose(1)).contains(1);
  }

  /** The quarantine has ended before each job, so it gives the first worker no trial. */
  @Test
  void failingWorkerGetsAnotherChanceIfJobsAreAnHourApart() {
    worker(1, 1, Duration.ofSeconds(1));
    worker(2, 1, Duration.ofSeconds(9));
    registry.worker(peer(1)).occupied(now);
    fail(1, 3);
    now = now.plusSeconds(9);
    registry.worker(peer(2)).succeeded(null, now);

    now = now.plus(Duration.ofHours(1));
    worker(1, 1, Duration.ofSeconds(1));
    worker(2, 1, Duration.ofSeconds(9));
    assertThat(choose(1)).contains(1);
  }

  @Test
  void successEndsAQuarantine() {
    worker(1, 1, Duration.ofSeconds(1));
    worker(2, 2, Duration.ofSeconds(9));
    award(2);
    fail(1, 3);
    registry.worker(peer(1)).succeeded(null, Instant.EPOCH);
    assertThat(choose(99)).contains(1);
  }

  @Test
  void retryWaitsForTheAnswersOfOtherWorkersToAnOpenOffer() {
    worker(1, 1, Duration.ofMillis(1));
    tried.add(1);
    assertThat(choose(1, now)).isEmpty();
    assertThat(matching.recheckAt()).isEqualTo(now.plusMillis(250));
  }

  private void fail(int worker, int times) {
    for (int i = 0; i < times; i++) {
      registry.worker(peer(worker)).failed(job(1), AttemptEnd.WORK_FAILED, "no encoder", now);
    }
  }

  // Whether to wait

  @Test
  void jobWaitsBrieflyForTheBidOfALessUsedWorkerWithFreeSlots() {
    registry
        .worker(peer(1))
        .received(bid(1, 1, new Load(0, 1, 16, 0, 0)), JobSamples.SLOT_ORIGIN, now);
    award(1);
    worker(2, 2, null);
    award(2);
    assertThat(choose(1)).isEmpty();
    now = matching.recheckAt();
    assertThat(now).isEqualTo(START.plusMillis(250));
    assertThat(choose(1)).as("the bid did not come").contains(2);
  }

  @Test
  void awardsInOtherQueuesDoNotProlongTheWaitForABid() {
    registry
        .worker(peer(1))
        .received(bid(1, 1, new Load(0, 1, 16, 0, 0)), JobSamples.SLOT_ORIGIN, now);
    award(1);
    worker(2, 3, null);
    award(2);
    assertThat(choose(1)).isEmpty();
    now = matching.recheckAt();
    worker(3, 1, null);
    award(3);
    assertThat(choose(99)).contains(2);
  }

  @Test
  void bidThatEndsBeforeAnAwardCanComeDelaysNoJob() {
    Load idle = new Load(0, 1, 16, 0, 0);
    Duration moment = Duration.ofMillis(1);
    Bid useless =
        new Bid(
            1,
            peer(1),
            JobSamples.reservation(1),
            1,
            0,
            moment,
            1 << 20,
            idle,
            moment,
            Attributes.NONE,
            null);
    registry.worker(peer(1)).received(useless, JobSamples.SLOT_ORIGIN, now);
    worker(2, 1, Duration.ofSeconds(1));
    assertThat(choose(1)).contains(2);
  }

  @Test
  void slowWorkerGetsNoJobThatFasterBusyOnesFinishSooner() {
    worker(1, 2, Duration.ofSeconds(1));
    award(1);
    award(1);
    worker(2, 1, Duration.ofSeconds(10));
    assertThat(choose(18)).as("two slots finish 18 jobs in 10 s").isEmpty();
    assertThat(matching.recheckAt()).isBetween(now.plusMillis(10), now.plusSeconds(1));
    assertThat(choose(19)).contains(2);
  }

  @Test
  void jobDoesNotWaitForAWorkerThatTakesMuchLongerThanExpected() {
    worker(1, 1, Duration.ofSeconds(1));
    award(1);
    worker(2, 1, Duration.ofSeconds(2));
    assertThat(choose(1)).isEmpty();
    now = now.plusSeconds(2);
    assertThat(choose(1)).contains(2);
  }

  /** The second worker has just run a job of an hour, or its bid reports such a run. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jobDoesNotWaitBehindALongRunBecauseTheFreeWorkerHadALongerOne(boolean isReported) {
    Duration hour = Duration.ofHours(1);
    worker(1, 1, Duration.ofSeconds(1));
    worker(2, 1, null);
    if (!isReported) {
      Attempt attempt = award(2);
      run(1);
      now = now.plus(hour);
      attempt.end = AttemptEnd.SUCCEEDED;
      registry.ended(attempt.booking, attempt.end, attempt.slotFor, now);
      worker(1, 1, Duration.ofSeconds(1));
    }
    award(1);
    now = now.plusSeconds(60);
    worker(2, 1, hour);
    assertThat(choose(1)).contains(2);
  }

  @Test
  void secondJobWaitsForTheAnswersToAnOpenOffer() {
    worker(1, 2, null);
    Instant askedAt = now;
    assertThat(choose(2, askedAt)).as("the first one leaves at once").contains(1);
    award(1);
    assertThat(choose(1, askedAt)).isEmpty();
    assertThat(matching.recheckAt()).isEqualTo(askedAt.plusMillis(20));
    assertThat(choose(1, ALL_ANSWERED)).contains(1);
    now = askedAt.plusMillis(20);
    assertThat(choose(1, askedAt)).as("the others do not answer").contains(1);
  }

  @Test
  void longJobWaitsForTheAnswersToAnOpenOffer() {
    worker(1, 2, Duration.ofSeconds(10));
    assertThat(choose(1, now)).isEmpty();
    assertThat(matching.recheckAt()).isEqualTo(now.plusMillis(200));
  }

  // Fixture

  private ChoiceReason reason() {
    return matching.choose(new Waiting(), registry, 99, ALL_ANSWERED, now).orElseThrow().reason();
  }

  private Optional<Integer> choose(int waiting) {
    return choose(waiting, ALL_ANSWERED);
  }

  private Optional<Integer> choose(int waiting, Instant askedAt) {
    matching.begin();
    return matching
        .choose(new Waiting(), registry, waiting, askedAt, now)
        .map(choice -> SchedulerFixture.number(choice.worker().id()));
  }

  private Attempt award(int worker) {
    AttemptId id = new AttemptId(job(++attempts), 1);
    AwardToken token = JobFixture.token(attempts);
    Slot slot = registry.worker(peer(worker)).take(token);
    var award =
        new JobEvent.Awarded(
            id.job(),
            now,
            id,
            peer(worker),
            slot.reservation(),
            token,
            slot.origin(),
            List.of(),
            false,
            null);
    Attempt attempt =
        new Attempt(
            JobSamples.spec(1, 3, Delivery.AT_LEAST_ONCE),
            award,
            SchedulerFixture.SELF,
            SchedulerFixture.SELF);
    registry.started(peer(worker), token, now);
    registry.worker(peer(worker)).sent(token);
    return attempt;
  }

  private void run(int worker) {
    Attempt attempt = award(worker);
    now = now.plusSeconds(1);
    attempt.end = AttemptEnd.SUCCEEDED;
    attempt.slotFor = Duration.ofSeconds(3);
    registry.ended(attempt.booking, attempt.end, attempt.slotFor, now);
  }

  private void worker(int number, int slots, @Nullable Duration runTime) {
    worker(number, slots, runTime, Attributes.NONE);
  }

  private void worker(int number, int slots, @Nullable Duration runTime, Attributes attributes) {
    Bid plain = bid(number, slots, new Load(0, slots, slots, 0, 0));
    registry
        .worker(peer(number))
        .received(
            new Bid(
                1,
                plain.worker(),
                plain.reservation(),
                slots,
                null,
                plain.validFor(),
                plain.maxPayloadSize(),
                plain.load(),
                runTime,
                attributes,
                null),
            JobSamples.SLOT_ORIGIN,
            now);
  }

  private static Bid bid(int worker, int slots, Load load) {
    return SchedulerFixture.bid(1, worker, slots, load);
  }

  private Matching matching(SelectionPolicy policy) {
    return new Matching(
        policy, worker -> workDone.getOrDefault(SchedulerFixture.number(worker), 0.0));
  }

  private final class Waiting implements WaitingJob {
    @Override
    public JobSpec spec() {
      JobSpec plain = JobSamples.spec(1, 3, Delivery.AT_LEAST_ONCE);
      return new JobSpec(
          plain.id(),
          plain.type(),
          plain.payload(),
          plain.options().toBuilder()
              .maxAttempts(3)
              .requirements(new Requirements(List.of(), soft))
              .build(),
          null,
          "ada");
    }

    @Override
    public boolean mayStartAt(KnownWorker worker, Instant at) {
      return true;
    }

    @Override
    public boolean hasTried(PeerId worker) {
      return tried.contains(SchedulerFixture.number(worker));
    }
  }
}
