package io.grapevine.scheduler;

import static io.grapevine.job.Priority.HIGH;
import static io.grapevine.job.Priority.LOW;
import static io.grapevine.job.Priority.NORMAL;
import static io.grapevine.scheduler.SchedulerFixture.SECOND;
import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.FailureCode;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Kind;
import io.grapevine.job.Outcome;
import io.grapevine.job.Priority;
import io.grapevine.job.StartBudget;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.scheduler.core.ActiveJobs;
import io.grapevine.scheduler.queue.JobQueueLimits;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Settings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The jobs of one client, kind or priority do not hold up the others. */
class IsolationTest {
  private static final Kind PLAIN = new Kind(ECHO, List.of());
  private static final Duration SHORT = Duration.ofMillis(50);

  private SchedulerFixture fixture = new SchedulerFixture();

  /** The single jobs of a test, by their numbers. */
  private final List<JobSpec> jobs = new ArrayList<>();

  // Many kinds

  @Test
  void offersForAThousandJobKindsAreRateLimitedAndBarelyDelayAnotherClient() {
    waitForABusyWorker(1_000);
    fixture.run(SECOND.multipliedBy(3));
    assertThat(fixture.offers).as("32 a second").hasSize(3 * 32);

    fixture.submit(spec(PLAIN, "bob", NORMAL));
    fixture.run(SECOND.plus(SHORT));
    assertThat(started()).extracting(JobSpec::client).containsExactly("bob");
  }

  @Test
  void everyJobKindIsEventuallyOffered() {
    waitForABusyWorker(100);
    fixture.run(SECOND.multipliedBy(5));
    assertThat(fixture.offers.stream().map(Offer::requirements).distinct()).hasSize(100);
  }

  @Test
  void highPriorityJobIsOfferedBeforeTheOtherJobKindsOfItsClient() {
    waitForABusyWorker(200);
    fixture.run(SECOND);
    fixture.submit(spec(PLAIN, "ada", HIGH));
    fixture.run(SECOND.plus(SHORT));
    assertThat(priorities(PLAIN)).containsExactly(HIGH);
  }

  @Test
  void thousandKindsWithFreeSlotsCostAboutOneOfferEach() {
    fixture.announced.add(ECHO);
    fixture.worker(1, 200, Duration.ofMillis(1));
    IntStream.range(0, 1_000).forEach(number -> store(1, needing(number), "ada", NORMAL));
    fixture.run(SECOND.multipliedBy(2));
    assertThat(fixture.succeeded()).isEqualTo(1_000);
    assertThat(fixture.offers).hasSizeLessThan(1_100);
  }

  @Test
  void typesWithoutWorkersAreOfferedRarelyAndDelayNoOtherType() {
    storeTypesWithoutWorkers(3_000);
    fixture.announced.add(ECHO);
    fixture.worker(1, 1, SHORT).only(ECHO);
    fixture.run(SECOND.multipliedBy(8));
    assertThat(fixture.offers).hasSizeLessThan(200);

    fixture.submit(spec(PLAIN, "ada", NORMAL));
    fixture.run(SHORT);
    assertThat(started()).hasSize(1);
  }

  @Test
  void jobsAmongTypesWithoutWorkersStartSoonAfterTheirWorkersCome() {
    storeTypesWithoutWorkers(200);
    fixture.run(SECOND);
    store(1, type(200), "ada", NORMAL);
    fixture.submit(900);
    fixture.run(SECOND);
    for (WorkType type : List.of(ECHO, type(200).type())) {
      fixture.announced.add(type);
      fixture.worker(fixture.announced.size(), 1, SHORT).only(type);
    }
    fixture.run(SECOND.multipliedBy(5));
    assertSucceeded(200, 900);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jobsThatOneWorkerHoldsOrHasLostDoNotStopAnotherType(boolean isLost) {
    fixture =
        new SchedulerFixture(
            Settings.scheduler(SchedulerFixture.SELF, new JobQueueLimits(8, 10_000, 100, 10_000)));
    SchedulerFixture.Machine greedy = fixture.worker(1, 1_000, Duration.ofDays(1));
    greedy.only(type(1).type());
    fixture.worker(2, 1, SHORT).only(ECHO);
    IntStream.range(0, 8).forEach(_ -> fixture.submit(spec(type(1), "ada", NORMAL)));
    fixture.run(SECOND);
    if (isLost) {
      fixture.lose(greedy);
    }

    fixture.submit(spec(PLAIN, "bob", NORMAL));
    fixture.run(SECOND.multipliedBy(10));
    assertSucceeded(8);
  }

  @Test
  void typeRunsItsWholeBacklogOneJobAtATimeWhileMaxActiveIsReached() {
    fixture =
        new SchedulerFixture(
            Settings.scheduler(SchedulerFixture.SELF, new JobQueueLimits(8, 10_000, 100, 10_000)));
    fixture.worker(1, 8, Duration.ofDays(1)).only(type(1).type());
    fixture.worker(2, 4, SECOND).only(ECHO);
    IntStream.range(0, 8).forEach(_ -> fixture.submit(spec(type(1), "ada", NORMAL)));
    fixture.run(SECOND);
    fixture.failingClaims = 1;

    IntStream.range(0, 10).forEach(_ -> fixture.submit(spec(PLAIN, "bob", NORMAL)));
    fixture.run(SECOND.multipliedBy(5));
    assertThat(fixture.succeeded()).isLessThan(5);
    fixture.run(SECOND.multipliedBy(10));
    assertThat(fixture.succeeded()).isEqualTo(10);
  }

  // Priorities and turns

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void prioritiesKeepTheirSharesBesideABusyKind(boolean isSameType) {
    Kind busy = isSameType ? needing(1) : type(1);
    fixture.worker(1, 1, SECOND).only(PLAIN::equals);
    fixture.worker(2, 1, SHORT).only(busy::equals);
    store(40, PLAIN, "ada", NORMAL);
    store(40, PLAIN, "ada", LOW);
    store(500, busy, "ada", NORMAL);
    fixture.run(SECOND.multipliedBy(22));
    assertThat(priorities(busy)).hasSizeGreaterThan(300);
    assertThat(priorities(PLAIN).subList(0, 20)).filteredOn(NORMAL::equals).hasSize(15);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100})
  void prioritiesShareARateAlthoughOneWorkerBidsLate(int typesWithoutWorkers) {
    storeTypesWithoutWorkers(typesWithoutWorkers);
    fixture.announced.add(ECHO);
    fixture.worker(1, 4, SHORT).only(PLAIN::equals);
    fixture.worker(2, 4, SHORT).biddingAfter(Duration.ofMillis(200)).only(needing(1)::equals);
    store(40, PLAIN, "bob", LOW);
    store(40, needing(1), "ada", HIGH);
    allowStarts(14, Duration.ofMillis(3_700));
    assertThat(priorities(needing(1))).hasSize(12);
    assertThat(priorities(PLAIN)).hasSize(2);
  }

  @Test
  void rateIsNotKeptForAKindWithoutWorkers() {
    fixture.announced.add(ECHO);
    fixture.worker(1, 4, SHORT).only(PLAIN::equals);
    store(40, PLAIN, "bob", LOW);
    store(40, needing(1), "ada", HIGH);
    allowStarts(10, SECOND.multipliedBy(2));
    assertThat(priorities(PLAIN)).hasSize(10);
  }

  @Test
  void offerNamesTheHighestPriorityThatWaits() {
    store(5, PLAIN, "ada", LOW);
    store(1, PLAIN, "ada", HIGH);
    fixture.run(SECOND);
    assertThat(fixture.offers.getLast().priority()).isEqualTo(HIGH);
    fixture.cancel(5);
    fixture.run(SECOND.multipliedBy(5));
    assertThat(fixture.offers.getLast().priority()).isEqualTo(LOW);
  }

  @Test
  void cancelledJobsCostTheirClientNoTurn() {
    fixture.worker(1, 1, SECOND);
    store(250, PLAIN, "ada", NORMAL);
    IntStream.range(0, 250).forEach(fixture::cancel);
    store(300, PLAIN, "bob", NORMAL);
    fixture.run(SECOND.multipliedBy(3));
    fixture.awards.clear();
    fixture.submit(spec(PLAIN, "ada", NORMAL));
    fixture.run(SECOND.multipliedBy(3));
    assertThat(started().subList(0, 2)).extracting(JobSpec::client).contains("ada");
  }

  // Sizes

  @ParameterizedTest
  @EnumSource(Priority.class)
  void jobThatIsTooLargeHoldsUpNoSmallerOnes(Priority priority) {
    fixture.worker(1, 1, SHORT).accepting(700);
    fixture.submit(sized(900, priority));
    IntStream.range(0, 5).forEach(_ -> fixture.submit(sized(600, NORMAL)));
    fixture.run(ActiveJobs.MAX_IDLE_CLAIM.plusSeconds(2));
    assertSucceeded(1, 2, 3, 4, 5);
    assertThat(fixture.outcome(0)).isEmpty();

    fixture.worker(2, 1, SHORT);
    fixture.run(SECOND.multipliedBy(4));
    assertSucceeded(0);
  }

  @Test
  void largeJobsAreNotSlowedDownByAFreeWorkerThatRefusesThem() {
    fixture.worker(1, 1, SHORT).accepting(700);
    fixture.worker(2, 1, Duration.ofMillis(200));
    IntStream.range(0, 20).forEach(_ -> fixture.store(sized(900, NORMAL)));
    fixture.run(SECOND.multipliedBy(7));
    assertThat(fixture.succeeded()).isEqualTo(20);
  }

  // Reasons of expiry

  @Test
  void jobThatExpiresBehindARateLimitSaysSo() {
    fixture.worker(1, 1, SHORT);
    store(2, PLAIN, "ada", NORMAL);
    allowStarts(1, Duration.ofMinutes(1));
    assertThat(fixture.outcome(1).map(Outcome::failure).orElseThrow().detail())
        .contains("rate limit");
  }

  @Test
  void jobThatExpiresUnofferedDoesNotBlameTheWorkers() {
    fixture.announced.add(ECHO);
    store(1, PLAIN, "ada", NORMAL);
    fixture.now = fixture.now.plus(Duration.ofMinutes(2));
    fixture.handle(fixture.stored.claim(job(0), fixture.now));
    fixture.run(SHORT);
    assertThat(fixture.outcome(0).map(Outcome::failure).orElseThrow().code())
        .isEqualTo(FailureCode.DEADLINE_EXCEEDED);
  }

  /** Stores so many kinds of Ada's for a worker without a slot. Another worker runs plain jobs. */
  private void waitForABusyWorker(int kinds) {
    fixture.announced.add(ECHO);
    fixture.worker(1, 0, SHORT);
    fixture.worker(2, 1, SHORT).only(PLAIN::equals);
    IntStream.range(0, kinds).forEach(number -> store(1, needing(number), "ada", NORMAL));
  }

  private void storeTypesWithoutWorkers(int count) {
    IntStream.range(0, count).forEach(number -> store(1, type(number), "ada", NORMAL));
  }

  /** Plays a rate limit of one start in each period, once the stored jobs have been seen. */
  private void allowStarts(int count, Duration period) {
    fixture.handle(
        new SchedulerEvent.QueuesSeen(Map.of(ECHO, new StartBudget(false, null, 0, 1, 0))));
    fixture.run(SECOND);
    for (int start = 0; start < count; start++) {
      fixture.handle(
          new SchedulerEvent.QueuesSeen(Map.of(ECHO, new StartBudget(false, null, 1, 1, 0))));
      fixture.run(period);
    }
  }

  private void store(int count, Kind kind, String client, Priority priority) {
    IntStream.range(0, count).forEach(_ -> fixture.store(spec(kind, client, priority)));
  }

  private JobSpec sized(int bytes, Priority priority) {
    return spec(PLAIN, "ada", priority).withPayload(content("x".repeat(bytes)));
  }

  private JobSpec spec(Kind kind, String client, Priority priority) {
    var options =
        JobSamples.OPTIONS.toBuilder()
            .priority(priority)
            .requirements(new Requirements(kind.requirements(), List.of()));
    jobs.add(
        new JobSpec(job(jobs.size()), kind.type(), content("x"), options.build(), null, client));
    return jobs.getLast();
  }

  private List<JobSpec> started() {
    return fixture.awards.stream()
        .map(award -> jobs.get(Integer.parseInt(award.substring(0, award.indexOf(' ')))))
        .toList();
  }

  /** The priorities of the jobs of a kind, in the order of their awards. */
  private List<Priority> priorities(Kind kind) {
    return started().stream()
        .filter(job -> Kind.of(job).equals(kind))
        .map(job -> job.options().priority())
        .toList();
  }

  private void assertSucceeded(int... numbers) {
    for (int number : numbers) {
      assertThat(fixture.outcome(number).map(Outcome::status))
          .as("job %d", number)
          .contains(JobStatus.SUCCEEDED);
    }
  }

  private static Kind needing(int memory) {
    return new Kind(
        ECHO, List.of(new Requirement("memory-mb", Comparison.AT_LEAST, String.valueOf(memory))));
  }

  private static Kind type(int number) {
    return new Kind(new WorkType("type-" + number), List.of());
  }
}
