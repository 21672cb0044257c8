package io.grapevine.scheduler;

import static io.grapevine.scheduler.SchedulerFixture.SECOND;
import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Priority;
import io.grapevine.job.StartBudget;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Bid;
import io.grapevine.scheduler.SchedulerEvent.Claimed;
import io.grapevine.scheduler.SchedulerEvent.LanesSeen;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How a scheduler serves the jobs that wait in the store. */
class BacklogTest {
  private static final WorkType REPORT = new WorkType("report");
  private static final Duration SHORT = Duration.ofMillis(50);

  private final SchedulerFixture fixture = new SchedulerFixture();

  // Memory

  @Test
  void jobsWithoutWorkersTakeNoMemory() {
    fixture.submit(IntStream.rangeClosed(1, 900).toArray());
    assertThat(inMemory()).isZero();
    assertThat(fixture.stored.size()).isEqualTo(900);
    fixture.run(SECOND.multipliedBy(20));
    assertThat(claims()).isEmpty();
  }

  @Test
  void millionStoredJobsHoldNoMemoryAndDelayNoOtherType() {
    JobSpec report = spec(9_999, REPORT, "ada", Priority.HIGH);
    var million = new LanesSeen(List.of(new LanesSeen.Count(Lanes.of(report), report, 1_000_000)));
    SchedulerFixture unburdened = new SchedulerFixture();
    for (SchedulerFixture each : List.of(fixture, unburdened)) {
      each.worker(1, 2, SHORT).only(ECHO);
    }
    for (int second = 0; second < 5; second++) {
      fixture.handle(million);
      for (SchedulerFixture each : List.of(fixture, unburdened)) {
        each.submit(IntStream.range(10 * second, 10 * second + 10).toArray());
        each.run(SECOND);
      }
      assertThat(inMemory()).isZero();
    }

    assertThat(effects(SchedulerEffect.Claim.class))
        .noneMatch(claim -> claim.lane() == Lanes.of(report));
    assertThat(fixture.succeeded()).isEqualTo(50);
    for (int number = 0; number < 50; number++) {
      assertThat(history(fixture, number).getLast().at())
          .isEqualTo(history(unburdened, number).getLast().at());
    }
    fixture.handle(million);
    assertThat(fixture.scheduler.waitReason(Lanes.of(report), fixture.now).orElseThrow().cause())
        .isEqualTo(WaitReason.Cause.NO_WORKER);
  }

  @Test
  void clientWithTooManyLanesDisplacesOnlyItsOwnUntilAScanFindsThemAgain() {
    JobSpec other = spec(1, REPORT, "bob", Priority.NORMAL);
    List<JobSpec> many =
        IntStream.range(2, 6_000)
            .mapToObj(
                number -> spec(number, new WorkType("resize-" + number), "ada", Priority.NORMAL))
            .toList();
    fixture.handle(new SchedulerEvent.Enqueued(other));
    fixture.handle(scanOf(many));

    assertThat(many.stream().filter(this::hasLane).count()).isBetween(4_000L, 5_000L);
    assertThat(hasLane(other)).isTrue();
    assertThat(hasLane(many.getFirst())).isFalse();

    fixture.handle(scanOf(many.subList(0, 1)));
    assertThat(hasLane(many.getFirst())).isTrue();
  }

  private static LanesSeen scanOf(List<JobSpec> heads) {
    return new LanesSeen(
        heads.stream().map(it -> new LanesSeen.Count(Lanes.of(it), it, 1)).toList());
  }

  private boolean hasLane(JobSpec job) {
    return fixture.scheduler.waitReason(Lanes.of(job), fixture.now).isPresent();
  }

  @Test
  void drainGivesWaitingJobsBackAndClaimsNone() {
    fixture.worker(1, 1, SECOND);
    fixture.resume(1);
    fixture.resume(2);
    fixture.submit(3);
    fixture.run(SHORT);
    fixture.handle(new SchedulerEvent.Drain());
    assertThat(fixture.stored.size()).isEqualTo(2);
    fixture.run(SECOND.multipliedBy(5));
    assertThat(started()).containsExactly(1);
    assertThat(fixture.succeeded()).isOne();
    assertThat(inMemory()).isZero();
    assertThat(claims()).isEmpty();
  }

  @Test
  void storedJobsEndWhenTheyExpireOrAreCancelled() {
    store(1, 2, BacklogTest::plain);
    fixture.cancel(1);
    assertThat(fixture.outcome(1).orElseThrow().status()).isEqualTo(JobStatus.CANCELLED);
    fixture.run(plain(2).timeout().minusMillis(1));
    assertThat(fixture.outcome(2)).isEmpty();
    fixture.run(Duration.ofMillis(1));
    assertThat(fixture.outcome(2).orElseThrow().status()).isEqualTo(JobStatus.REFUSED);
  }

  // Claims

  @Test
  void claimAwardsItsJobBeforeTheWorkerIsDialled() {
    fixture.claimTime = SECOND;
    fixture.worker(1, 1, SHORT);
    fixture.submit(1);
    fixture.run(SECOND);
    assertThat(claims()).containsExactly(1);
    assertThat(started()).isEmpty();
    fixture.run(SECOND);
    assertThat(fixture.succeeded()).isOne();
    assertThat(effects(SchedulerEffect.Write.class))
        .noneMatch(write -> write.event() instanceof JobEvent.Awarded);
  }

  @Test
  void slotLeftUnusedByAnEmptyClaimIsUsedForTheNextJob() {
    SchedulerEffect.Claim claim = openClaim();
    fixture.handle(new Claimed(claim.lane(), List.of(), Claimed.Rest.NONE));
    fixture.submit(2);
    assertThat(started()).containsExactly(2);
  }

  @Test
  void limitedClaimSuspendsItsLaneUntilTheQueueStatesAreRefreshed() {
    SchedulerEffect.Claim claim = openClaim();
    fixture.handle(new Claimed(claim.lane(), List.of(), Claimed.Rest.LIMITED));
    assertThat(claims()).containsExactly(1);
    fixture.handle(new SchedulerEvent.QueuesSeen(Map.of()));
    assertThat(claims()).containsExactly(1, 1);
  }

  @Test
  void emptyClaimUsesNoPartOfARate() {
    fixture.handle(
        new SchedulerEvent.QueuesSeen(Map.of(ECHO, new StartBudget(false, null, 1, 1, 0))));
    fixture.handle(new Claimed(openClaim().lane(), List.of(), Claimed.Rest.NONE));
    fixture.submit(2);
    assertThat(claims()).containsExactly(1, 1);
  }

  @Test
  void eventsThatComeTogetherShareOneClaim() {
    fixture.submit(1, 2, 3);
    assertThat(fixture.scheduler.handleAmongOthers(bidOf(1), fixture.now)).isEmpty();
    assertThat(fixture.scheduler.handleAmongOthers(bidOf(2), fixture.now)).isEmpty();
    fixture.handle(bidOf(3));
    assertThat(claims()).containsExactly(3);
  }

  @Test
  void oversizedJobMovesToASeparateLaneAndCausesNoFurtherClaims() {
    JobSpec large = plain(1).withPayload(content("x".repeat(900)));
    fixture.worker(1, 1, SHORT).accepting(700);
    fixture.submit(large);
    fixture.submit(plain(2).withPayload(content("x".repeat(600))));
    fixture.run(SECOND.multipliedBy(10));
    assertThat(started()).containsExactly(2);
    assertThat(claims()).containsExactly(1);
    assertThat(fixture.scheduler.waitReason(Lanes.oversized(Lanes.of(large)), fixture.now))
        .map(WaitReason::cause)
        .contains(WaitReason.Cause.TOO_LARGE);
  }

  @Test
  void claimsOfSlowJobsFollowTheSlots() {
    fixture.worker(1, 3, SECOND.multipliedBy(10));
    store(1, 100, BacklogTest::plain);
    fixture.run(SECOND.multipliedBy(5));
    assertThat(claims()).containsExactly(3);
    fixture.run(SECOND.multipliedBy(10));
    assertThat(started()).hasSize(6);
    assertThat(inMemory()).as("only those that run").isEqualTo(3);
  }

  @Test
  void slowStoreGetsLargeClaimsOfShortJobs() {
    fixture.claimTime = SHORT;
    fixture.worker(1, 4, Duration.ofMillis(1));
    store(1, 900, BacklogTest::plain);
    fixture.run(SECOND.multipliedBy(3));
    assertThat(fixture.succeeded()).isEqualTo(900);
    // The credit grows with the successes, and two claims in flight then share it.
    assertThat(claims())
        .startsWith(4)
        .anyMatch(jobs -> jobs > Bid.MAX_HELD / 2)
        .hasSizeLessThan(40);
    assertThat(claims()).allMatch(jobs -> jobs <= 4 + Bid.MAX_HELD);
    assertThat(started()).isSorted();
  }

  @Test
  void failedClaimIsRetriedAfterAPause() {
    fixture.worker(1, 1, SHORT);
    fixture.failingClaims = 1;
    store(1, 1, BacklogTest::plain);
    fixture.run(Duration.ofMillis(1_900));
    assertThat(claims()).hasSize(1);
    fixture.run(SECOND.multipliedBy(2));
    assertThat(claims()).hasSize(2);
    assertThat(fixture.succeeded()).isOne();
  }

  @Test
  void laneThatAnotherRequesterHasEmptiedCostsOneClaim() {
    store(1, 1, BacklogTest::plain);
    fixture.run(SECOND);
    fixture.stored.claim(job(1), fixture.now);
    fixture.worker(1, 1, SHORT);
    fixture.run(SECOND.multipliedBy(10));
    assertThat(claims()).hasSize(1);
    assertThat(fixture.scheduler.waitReason(Lanes.of(plain(1)), fixture.now)).isEmpty();
  }

  @Test
  void lanesAreKeptWhileEachScanReturnsOnlySomeOfThem() {
    List<LanesSeen.Count> all =
        IntStream.range(0, 1_000)
            .mapToObj(
                number -> spec(number, new WorkType("type-" + number), "ada", Priority.NORMAL))
            .map(job -> new LanesSeen.Count(Lanes.of(job), job, 1))
            .toList();
    for (int first = 0; first < all.size(); first += 200) {
      fixture.handle(new LanesSeen(all.subList(first, first + 200)));
    }
    assertThat(all)
        .allMatch(it -> fixture.scheduler.waitReason(it.lane(), fixture.now).isPresent());
    for (int look = 0; look < 20; look++) {
      fixture.handle(new LanesSeen(List.of()));
    }
    assertThat(all).allMatch(it -> fixture.scheduler.waitReason(it.lane(), fixture.now).isEmpty());
  }

  @Test
  void offersAndAwardsCountTheStoredJobs() {
    fixture.worker(1, 1, SECOND.multipliedBy(10));
    store(1, 100, BacklogTest::plain);
    fixture.run(SECOND.multipliedBy(2));
    assertThat(fixture.offers.getFirst().jobs()).isEqualTo(100);
    assertThat(effects(SchedulerEffect.Dial.class))
        .extracting(SchedulerEffect.Dial::waiting)
        .containsExactly(99);
  }

  // Order

  @Test
  void prioritiesShareTheStartsAcrossLanes() {
    fixture.worker(1, 2, SHORT);
    store(0, 199, number -> spec(number, ECHO, "ada", Priority.LOW));
    store(200, 399, number -> spec(number, ECHO, "ada", Priority.NORMAL));
    store(400, 599, number -> spec(number, ECHO, "ada", Priority.HIGH));
    fixture.run(SECOND.multipliedBy(8));
    List<Integer> lanes = started().subList(0, 200).stream().map(number -> number / 200).toList();
    assertThat(lanes).filteredOn(lane -> lane == 2).hasSizeBetween(118, 122);
    assertThat(lanes).filteredOn(lane -> lane == 1).hasSizeBetween(58, 62);
    assertThat(lanes).filteredOn(lane -> lane == 0).hasSizeBetween(18, 22);
  }

  @Test
  void clientsTakeTurnsAcrossLanes() {
    fixture.worker(1, 2, SHORT);
    store(1, 500, BacklogTest::plain);
    fixture.run(Duration.ofMillis(2_500));
    store(601, 620, number -> spec(number, ECHO, "bob", Priority.NORMAL));
    fixture.run(Duration.ofMillis(500));
    fixture.awards.clear();
    fixture.run(SECOND.multipliedBy(2));
    assertThat(started().subList(0, 30)).filteredOn(number -> number > 600).hasSizeBetween(14, 16);
  }

  @Test
  void laneKeepsItsOrderAcrossAGiveBack() {
    fixture.worker(1, 1, SECOND);
    IntStream.rangeClosed(1, 6).forEach(fixture::resume);
    for (int number = 7; number <= 30; number++) {
      fixture.submit(number);
      fixture.run(Duration.ofMillis(333));
    }
    fixture.run(SECOND.multipliedBy(25));
    assertThat(effects(SchedulerEffect.GiveBack.class)).isNotEmpty();
    assertThat(effects(SchedulerEffect.Enqueue.class)).isNotEmpty();
    assertThat(started()).hasSize(30).isSorted();
  }

  /** Lets job 1 get the only slot. The test answers the claim, so it must let no time pass. */
  private SchedulerEffect.Claim openClaim() {
    fixture.submit(1);
    fixture.handle(bidOf(1));
    return effects(SchedulerEffect.Claim.class).getFirst();
  }

  private SchedulerEvent bidOf(int worker) {
    return new SchedulerEvent.BidReceived(
        SchedulerFixture.bid(fixture.offers.getLast().id(), worker, 1));
  }

  private void store(int first, int last, IntFunction<JobSpec> jobs) {
    IntStream.rangeClosed(first, last).mapToObj(jobs).forEach(fixture::store);
  }

  private int inMemory() {
    return fixture.scheduler.load().unfinished();
  }

  /** The number of jobs that each claim asked for. */
  private List<Integer> claims() {
    return effects(SchedulerEffect.Claim.class).stream()
        .map(claim -> claim.grants().size())
        .toList();
  }

  /** The numbers of the jobs in the order of their awards. */
  private List<Integer> started() {
    return fixture.awards.stream()
        .map(award -> Integer.valueOf(award.substring(0, award.indexOf(' '))))
        .toList();
  }

  private <T> List<T> effects(Class<T> type) {
    return fixture.effects.stream().filter(type::isInstance).map(type::cast).toList();
  }

  private static List<JobEvent> history(SchedulerFixture of, int number) {
    return of.store.getOrDefault(job(number), List.of());
  }

  private static JobSpec plain(int number) {
    return spec(number, ECHO, "ada", Priority.NORMAL);
  }

  private static JobSpec spec(int number, WorkType type, String client, Priority priority) {
    return new JobSpec(
        job(number),
        type,
        content("x"),
        JobSamples.OPTIONS.toBuilder().priority(priority).build(),
        null,
        client);
  }
}
