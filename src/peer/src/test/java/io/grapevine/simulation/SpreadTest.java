package io.grapevine.simulation;

import static io.grapevine.simulation.SpreadWorld.COMPUTE;
import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.Priority;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.simulation.SpreadWorld.Machine;
import io.grapevine.simulation.SpreadWorld.Requester;
import io.grapevine.testing.Randomised;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How well work spreads over unequal machines: the time until the last result. */
@Tag("slow")
class SpreadTest {
  private static final int WORLDS = Integer.getInteger("grapevine.simulation.worlds", 25);
  private static final double BOUND = 1.15;
  private static final Duration PAUSE = Duration.ofSeconds(3);

  private final SpreadWorld world = new SpreadWorld(1);
  private final Requester requester = world.requester();
  private final List<Machine> machines = new ArrayList<>();

  // Bursts

  @Test
  void fewLongJobsUseAllMachines() {
    machines(2, 1, 2, 1, 2, 1);
    assertThat(twoRounds(nCopies(6, 3.0))).isLessThan(BOUND * 3);
  }

  @Test
  void burstSpreadsOverEqualMachines() {
    machines(4, 1, 4, 1, 4, 1);
    assertThat(twoRounds(nCopies(120, 1.0))).isLessThan(BOUND * 10);
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 120, 150})
  void slowMachineHoldsUpNoBurst(int jobs) {
    machines(4, 1, 4, 0.5, 4, 0.1);
    assertThat(twoRounds(nCopies(jobs, 1.0))).isLessThan(BOUND * jobs / 6.4);
  }

  @Test
  void longJobsAtTheEndOfAMixedBurstGoToFastMachines() {
    machines(8, 1, 4, 1, 2, 0.5);
    assertThat(twoRounds(mixed())).isLessThan(1.5 * 106 / 13);
  }

  /** Jobs that many clients send at once arrive in about the order of sending. */
  @Test
  void mixedBurstOutOfOrderLeavesNoLongJobToTheSlowMachine() {
    int late = 0;
    for (long seed = 0; seed < 30; seed++) {
      RandomGenerator random = Randomised.ofSeed(seed);
      List<Double> works = mixed();
      works.replaceAll(work -> work + random.nextDouble(0.03));
      for (int stragglers = 0; stragglers < 6; stragglers++) {
        works.add(random.nextInt(150, 195), works.remove(random.nextInt(120, 170)));
      }
      SpreadTest test = new SpreadTest();
      test.machines(8, 1, 4, 1, 2, 0.5);
      late += test.twoRounds(works) > 14 ? 1 : 0;
    }

    assertThat(late).isZero();
  }

  @Test
  void burstAfterQuickJobsSpreadsEvenlyOverMachinesWithManySlots() {
    machines(64, 1, 64, 1, 64, 1);
    oneByOne(4, 0.001);
    machines.forEach(each -> each.done = 0);
    burst(nCopies(30, 2.0));
    assertThat(machines).extracting(each -> each.done).containsExactly(10, 10, 10);
    assertThat(requester.awards).as("no award is declined").isEqualTo(34);
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 30, 40, 100, 300})
  void burstThatTricklesInSpreadsEvenlyAlthoughItsFirstJobsLookSlow(int gapMillis) {
    machines(64, 1, 64, 1, 64, 1);
    oneByOne(40, 0.001);
    machines.forEach(each -> each.done = 0);
    for (int job = 0; job < 12; job++) {
      requester.submit(Math.max(0.5, 0.0125 * gapMillis));
      world.runFor(Duration.ofMillis(gapMillis));
    }
    world.untilDone();

    assertThat(machines).extracting(each -> each.done).containsExactly(4, 4, 4);
  }

  @Test
  void veryFirstBurstSpreadsAlthoughOneMachineAnswersMuchSooner() {
    machines(64, 1, 64, 1, 64, 1);
    machines.subList(1, 3).forEach(each -> each.trip = Duration.ofMillis(100));
    burst(nCopies(30, 2.0));
    assertThat(machines).allSatisfy(each -> assertThat(each.done).isBetween(8, 14));
  }

  // What is learned

  @Test
  void singleJobsGoToFastMachinesAlthoughTheseHadTheLongJobs() {
    machines(8, 1, 4, 1, 2, 0.5);
    burst(mixed());
    world.runFor(Duration.ofMinutes(1));
    assertThat(oneByOne(20, 1)).isLessThan(21);
  }

  @Test
  void machineThatHadOneLongJobIsNotLeftOut() {
    machines(2, 1, 2, 1, 2, 1);
    oneByOne(6, 0.001);
    oneByOne(1, 60);
    assertThat(burst(nCopies(6, 3.0))).isLessThan(BOUND * 3);
  }

  @Test
  void machineThatWasSlowIsTriedAgain() {
    machines(2, 1, 2, 0.5);
    burst(nCopies(40, 1.0));
    machines.getLast().becomes(4);
    oneByOne(200, 1);
    assertThat(oneByOne(20, 1)).isLessThan(BOUND * 20 / 4 + 1);
  }

  @Test
  void shortJobsOfOneCallerNeedHardlyAnyOffers() {
    machines(2, 1, 2, 1, 2, 1, 2, 1);
    oneByOne(500, 0.001);
    assertThat(requester.offers).isLessThan(10);
  }

  // Machines that change

  @Test
  void machineThatJoinsHalfWayIsUsed() {
    machines(4, 1);
    world.after(Duration.ofSeconds(6), () -> world.machine(8, 1));
    assertThat(burst(nCopies(120, 1.0))).isLessThan(BOUND * (6 + 96 / 12.0));
  }

  @Test
  void machineThatDiesHalfWayCostsOnlyTheJobsThatItHad() {
    machines(4, 1, 4, 1, 4, 1);
    world.after(Duration.ofMillis(5_500), machines.getFirst()::die);
    nCopies(120, 1.0).forEach(requester::submit);
    assertThat(seconds(world.untilDone())).isLessThan(BOUND * (5 + 60 / 8.0));
    assertThat(requester.awards).isEqualTo(124);
  }

  @Test
  void machineThatSlowsDownHalfWayGetsNoJobAtTheEnd() {
    machines(4, 1, 4, 1, 4, 1);
    world.after(Duration.ofSeconds(5), () -> machines.getFirst().becomes(0.1));
    assertThat(burst(nCopies(180, 1.0))).isLessThan(BOUND * (5 + 120 / 8.4));
  }

  @Test
  void endpointThatWaitsGetsDozensOfJobs() {
    Machine machine = world.endpoint(4, 1_000, 1);
    assertThat(burst(nCopies(300, 1.0))).isLessThan(14);
    assertThat(machine.mostAtOnce).isEqualTo(64);
  }

  @Test
  void endpointThatDoesOneJobAtATimeGetsFewerThanTheMachineHasProcessors() {
    Machine machine = world.endpoint(8, 1, 1);
    burst(nCopies(600, 1.0));
    machine.mostAtOnce = 0;
    burst(nCopies(20, 1.0));
    assertThat(machine.mostAtOnce).isLessThanOrEqualTo(2);
  }

  // Slow links

  @ParameterizedTest
  @CsvSource({"0.1, 0, 0", "1, 300000, 0", "1, 0, 300000", "1, 300000, 300000"})
  void farMachineIsKeptBusy(double work, int payloadSize, int resultSize) {
    machines(2, 1);
    moveAway(machines.getFirst());
    machines.getFirst().output = Content.of("text/plain", new byte[resultSize]);
    requester.payloadSize = payloadSize;
    assertThat(burst(nCopies(100, work))).isLessThan(1.1 * 50 * work);
    assertThat(requester.awards).as("no job comes back").isEqualTo(100);
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 60, 100})
  void slowFarMachineHoldsNoJobAtTheEndOfTheQueue(int jobs) {
    machines(2, 1, 2, 0.2);
    machines.forEach(SpreadTest::moveAway);
    burst(nCopies(60, 0.3));
    assertThat(burst(nCopies(jobs, 0.3))).isLessThan(BOUND * ideal(nCopies(jobs, 0.3)));
  }

  @Test
  void largeFilesPreferANearMachineToAFasterOne() {
    machines(2, 1, 2, 2);
    Machine far = machines.getLast();
    moveAway(far);
    requester.payloadSize = 100_000;
    burst(nCopies(20, 1.0));
    far.done = 0;
    oneByOne(5, 1);
    assertThat(far.done).as("small files").isEqualTo(5);
    far.done = 0;
    requester.payloadSize = 2_000_000;
    oneByOne(5, 1);
    assertThat(far.done).as("large files").isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "0, 1, 0.1",
    "0, 4, 0.1",
    "0, 2, 0.5",
    "1, 2, 0.1",
    "2, 2, 0.1",
    "2, 1, 0.2",
    "3, 2, 0.2",
    "8, 2, 0.1"
  })
  void oneLargePayloadDoesNotKeepItsMachineOutOfTheNextBurst(
      int earlierJobs, int cores, double work) {
    machines(cores, 1, cores, 1);
    machines.forEach(each -> each.down.nanosPerByte = 300);
    oneByOne(earlierJobs, work);
    requester.payloadSize = 8_000_000;
    oneByOne(1, work);
    requester.payloadSize = 100;
    machines.forEach(each -> each.done = 0);

    burst(nCopies(12, work));

    assertThat(machines).allSatisfy(each -> assertThat(each.done).isBetween(4, 8));
  }

  /** Gives a machine a round trip of 80 ms, and a megabyte a second in each direction. */
  private static void moveAway(Machine machine) {
    machine.trip = Duration.ofMillis(80);
    machine.down.nanosPerByte = 1_000;
    machine.up.nanosPerByte = 1_000;
  }

  // Jobs that compete

  @Test
  void requestersShareEvenlyAndOneGetsAllWhenTheOtherIsDone() {
    machines(4, 1, 4, 1, 4, 1);
    Requester other = world.requester();
    Instant begin = world.now();
    world.after(Duration.ofMillis(500), () -> nCopies(60, 1.0).forEach(other::submit));
    assertThat(burst(nCopies(180, 1.0))).isLessThan(BOUND * 20);
    assertThat(seconds(Duration.between(begin, Collections.max(other.ends.values()))))
        .isBetween(10.0, BOUND * 11);
  }

  @Test
  void threeWorkTypesShareTheProcessors() {
    WorkType[] types = {new WorkType("a"), new WorkType("b"), new WorkType("c")};
    List.of(1.0, 0.5, 0.1).forEach(speed -> world.machine(4, speed, types));
    for (int job = 0; job < 120; job++) {
      requester.submit(types[job % 3], 1, JobOptions.DEFAULTS);
    }
    assertThat(seconds(world.untilDone())).isLessThan(BOUND * 120 / 6.4);
  }

  @Test
  void longJobsOfOneWorkTypeDoNotBlockAnother() {
    WorkType other = new WorkType("other");
    world.machine(2, 1, COMPUTE, other);
    nCopies(4, 600.0).forEach(requester::submit);
    world.runFor(Duration.ofMinutes(1));
    JobId quick = requester.submit(other, 0.1, JobOptions.DEFAULTS);
    world.runFor(Duration.ofSeconds(1));
    assertThat(requester.ends).containsKey(quick);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jobsForOneMachineEndWithTheOthers(boolean isByName) {
    machines(4, 1, 4, 1, 4, 1);
    PeerId first = machines.getFirst().id;
    Requirements name =
        new Requirements(
            List.of(new Requirement("name", Comparison.EQUALS, first.toString())), List.of());
    JobOptions named =
        isByName
            ? JobOptions.builder().requirements(name).build()
            : options(Priority.NORMAL, Set.of(first));
    for (int job = 0; job < 120; job++) {
      requester.submit(COMPUTE, 1, job % 4 == 0 ? named : JobOptions.DEFAULTS);
    }
    assertThat(seconds(world.untilDone())).isLessThan(BOUND * 10);
  }

  @Test
  void jobsWithoutACapableWorkerDoNotReduceTheFairShareOfTheirClient() {
    machines(1, 1);
    nCopies(50, new WorkType("unknown"))
        .forEach(type -> requester.submit(type, 1, JobOptions.DEFAULTS));
    JobId early = requester.submit(1);
    requester.client = "another client";
    nCopies(50, 1.0).forEach(requester::submit);
    world.runFor(Duration.ofSeconds(2));
    assertThat(requester.starts).containsKey(early);
  }

  @Test
  void urgentJobGetsOneOfTheNextSlots() {
    machines(4, 1);
    nCopies(100, 1.0).forEach(requester::submit);
    world.runFor(Duration.ofMillis(5_500));
    JobId urgent = requester.submit(COMPUTE, 1, options(Priority.HIGH, Set.of()));
    world.runFor(Duration.ofSeconds(1));
    assertThat(requester.starts).containsKey(urgent);
  }

  @Test
  void jobsStartInTheOrderOfArrivalAtALoadJustAboveTheCapacity() {
    machines(4, 1, 2, 0.5);
    List<JobId> submitted = new ArrayList<>();
    for (int job = 0; job < 500; job++) {
      submitted.add(requester.submit(1));
      world.runFor(Duration.ofMillis(190));
    }
    assertThat(seconds(world.untilDone()) + 95).isLessThan(BOUND * 100);
    assertThat(requester.starts.keySet()).containsExactlyElementsOf(submitted);
    assertThat(requester.awards).isEqualTo(500);
  }

  // Random worlds

  /**
   * Any machines, and bursts of equal or mixed jobs. {@code -Dgrapevine.simulation.worlds=10000}
   * goes through more of them.
   */
  @Test
  void burstsFinishCloseToTheIdealTimeInRandomSimulations() {
    DoubleSummaryStatistics ratios = new DoubleSummaryStatistics();
    for (long seed = 0; seed < WORLDS; seed++) {
      try {
        ratios.accept(new SpreadTest().bursts(Randomised.ofSeed(seed)));
      } catch (AssertionError late) {
        throw new AssertionError("the world of seed " + seed + ": " + late.getMessage(), late);
      }
    }
    System.out.println("Second bursts, as multiples of the ideal time: " + ratios);
    assertThat(ratios.getAverage()).isLessThan(1.1);
  }

  /** Runs two bursts, and returns how many times the ideal time the second one took. */
  private double bursts(RandomGenerator random) {
    double ratio = 0;
    for (int left = random.nextInt(2, 6); left > 0; left--) {
      machines(1 << random.nextInt(4), Math.pow(10, -random.nextDouble()));
    }
    double spread = random.nextBoolean() ? 0 : 9;
    double shortest = random.nextDouble(0.3, 2);
    for (int round = 0; round < 2; round++) {
      List<Double> works =
          random
              .doubles(random.nextInt(5, 150))
              .mapToObj(part -> shortest * (1 + part * spread))
              .toList();
      boolean areKnown = machines.stream().allMatch(each -> each.done > 1);
      double took = burst(works);
      double slowest = machines.stream().mapToDouble(Machine::speed).min().orElseThrow();
      // Only runs show that a machine is slow, or that a job is long.
      double unknown = Collections.max(works) / slowest;
      double allowed = areKnown && spread == 0 ? unknown / 2 : unknown;
      assertThat(took).as("round %d", round + 1).isLessThan(BOUND * ideal(works) + allowed);
      if (round > 0) {
        ratio = took / ideal(works);
      }
      world.runFor(PAUSE);
    }
    return ratio;
  }

  /** The time of a scheduler that keeps the order, but knows each machine and each job's length. */
  private double ideal(List<Double> works) {
    double[] speeds =
        machines.stream()
            .flatMap(each -> nCopies(each.cores, each).stream())
            .mapToDouble(Machine::speed)
            .toArray();
    double[] ends = new double[speeds.length];
    for (double work : works) {
      int best = 0;
      for (int core = 1; core < ends.length; core++) {
        best = ends[core] + work / speeds[core] < ends[best] + work / speeds[best] ? core : best;
      }
      ends[best] += work / speeds[best];
    }
    return Arrays.stream(ends).max().orElseThrow();
  }

  // Fixture

  private void machines(double... coresAndSpeeds) {
    for (int i = 0; i < coresAndSpeeds.length; i += 2) {
      machines.add(world.machine((int) coresAndSpeeds[i], coresAndSpeeds[i + 1]));
    }
  }

  /** Seconds of the slower one of two rounds. The second one knows the machines. */
  private double twoRounds(List<Double> works) {
    oneByOne(6, 0.001);
    double worst = 0;
    for (int round = 1; round <= 2; round++) {

      worst = Math.max(worst, burst(works));
      world.runFor(PAUSE);
    }
    return worst;
  }

  /** Seconds until the last result of jobs that come as fast as a client can send them. */
  private double burst(List<Double> works) {
    Instant begin = world.now();
    for (double work : works) {
      requester.submit(work);
      world.runFor(Duration.ofMillis(1));
    }
    world.untilDone();
    return seconds(Duration.between(begin, world.now()));
  }

  private double oneByOne(int jobs, double work) {
    return IntStream.range(0, jobs).mapToDouble(_ -> burst(List.of(work))).sum();
  }

  private static List<Double> mixed() {
    List<Double> works = new ArrayList<>(nCopies(150, 0.2));
    works.addAll(nCopies(40, 1.0));
    works.addAll(nCopies(6, 6.0));
    return works;
  }

  private static JobOptions options(Priority priority, Set<PeerId> workers) {
    return JobOptions.builder().priority(priority).workers(workers).build();
  }

  private static double seconds(Duration time) {
    return time.toNanos() / 1e9;
  }
}
