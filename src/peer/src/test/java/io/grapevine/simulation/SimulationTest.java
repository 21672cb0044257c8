package io.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.JobStatus;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.simulation.SimulatedStore.ClaimFault;
import io.grapevine.testing.Randomised;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SimulationTest {
  private static final int WORLDS = Integer.getInteger("grapevine.simulation.worlds", 100);

  /**
   * {@code ./mvnw test -Dtest=SimulationTest -Dgrapevine.simulation.worlds=10000} goes through more
   * of them; {@code -Dgrapevine.seed=…} with the seed that a failure names first shows it again.
   */
  @Test
  @Tag("slow")
  void randomSimulationsKeepTheSafetyInvariantsAndTerminate() {
    Randomised.runs(WORLDS).check(random -> Simulation.run(random.nextLong()));
  }

  @Test
  @Tag("slow")
  void jobWhoseHeldAttemptWasLostDoesNotAlsoRunWithoutTheRequesterKnowing() {
    Simulation.run(-7_092_002_008_889_512_844L);
  }

  @Test
  @Tag("slow")
  void jobWhoseResumptionIsStoredLateEndsAfterOneMoreSearch() {
    Simulation.run(-5_451_575_884_345_545_380L);
  }

  @Test
  @Tag("slow")
  void resumedJobWhoseRequesterStallsEndsThatMuchLater() {
    Simulation.run(4_840_449_292_476_310_250L);
  }

  @Test
  @Tag("quick")
  void awardsThatAreAnsweredLateDelayJobsAndFailNone() {
    Set<AttemptEnd> ends = EnumSet.noneOf(AttemptEnd.class);
    // With fewer worlds, it could happen that no dial fails.
    Randomised.runs(Math.max(30, WORLDS / 10))
        .check(random -> ends.addAll(Simulation.runOverloaded(random.nextLong()).ends().keySet()));
    assertThat(ends).contains(AttemptEnd.DIAL_FAILED);
  }

  @Test
  @Tag("quick")
  void faultOfARequesterAloneRepeatsNoAttempt() {
    Randomised.runs(WORLDS / 10)
        .check(random -> Simulation.runWithFailingRequesters(random.nextLong()));
  }

  @Test
  @Tag("quick")
  void restartedRequesterWaitsForWorkersThatDialItLate() {
    Randomised.runs(WORLDS / 10).check(random -> Simulation.runWithLateWorkers(random.nextLong()));
  }

  @Test
  @Tag("quick")
  void slowOwnWorkerRunsEachJobOnce() {
    Randomised.runs(WORLDS / 10).check(random -> Simulation.runOnBusyMachine(random.nextLong()));
  }

  @Test
  @Tag("quick")
  void sickMachinesDelayJobsAndCostNoAttempt() {
    Randomised.runs(WORLDS / 10).check(random -> Simulation.runWithSickMachines(random.nextLong()));
  }

  @Test
  @Tag("slow")
  void dueJobStartsInTimeWhileASuitableSlotIsFree() {
    Randomised.runs(WORLDS / 10).check(random -> Simulation.runContended(random.nextLong()));
  }

  @Test
  @Tag("nightly")
  void simulationsCoverEveryOutcomeEventAndEffect() {
    Set<JobStatus> outcomes = EnumSet.noneOf(JobStatus.class);
    Set<AttemptEnd> ends = EnumSet.noneOf(AttemptEnd.class);
    Set<Class<?>> seen = new LinkedHashSet<>();
    Set<AttemptEnd> endsOfHeld = EnumSet.noneOf(AttemptEnd.class);
    Set<ClaimFault> claimFaults = EnumSet.noneOf(ClaimFault.class);
    long recovered = 0;
    Set<Class<?>> expected = eventsAndEffectsWithoutDefects();
    // The rarest effects occur in one world of a hundred, and each change of the scheduler moves
    // them.
    for (long seed = 0; seed < 300 || (seed < 3_000 && !seen.containsAll(expected)); seed++) {
      Safety world = Simulation.run(seed);
      outcomes.addAll(world.outcomes().keySet());
      ends.addAll(world.ends().keySet());
      endsOfHeld.addAll(world.endsOfHeld());
      seen.addAll(world.seen());
      claimFaults.addAll(world.claimFaults());
      recovered += world.recovered();
    }
    assertThat(outcomes)
        .containsExactlyInAnyOrder(
            JobStatus.SUCCEEDED,
            JobStatus.REFUSED,
            JobStatus.FAILED,
            JobStatus.CANCELLED,
            JobStatus.EXPIRED);
    assertThat(ends).containsExactlyInAnyOrder(AttemptEnd.values());
    assertThat(claimFaults).containsExactlyInAnyOrder(ClaimFault.values());
    assertThat(endsOfHeld)
        .contains(AttemptEnd.SUCCEEDED, AttemptEnd.NOT_BEGUN, AttemptEnd.CONNECTION_LOST);
    assertThat(seen).containsAll(expected);
    assertThat(recovered).as("results that outlived their worker").isPositive();
  }

  private static Set<Class<?>> eventsAndEffectsWithoutDefects() {
    Set<Class<?>> expected = new LinkedHashSet<>();
    expected.addAll(List.of(SchedulerEvent.class.getPermittedSubclasses()));
    expected.addAll(List.of(SchedulerEffect.class.getPermittedSubclasses()));
    expected.addAll(List.of(SchedulerEffect.AttemptEffect.class.getPermittedSubclasses()));
    expected.addAll(List.of(SchedulerEffect.ToNetwork.class.getPermittedSubclasses()));
    expected.addAll(List.of(SchedulerEvent.AttemptEvent.class.getPermittedSubclasses()));
    expected.removeIf(Class::isInterface);
    expected.removeAll(
        Set.of(
            SchedulerEvent.EffectFailed.class,
            SchedulerEffect.Faulted.class,
            // It ends a pause, and the worlds check that every pause is kept.
            SchedulerEvent.RunRequested.class,
            // It only labels an attempt, and the code of simulated workers has no version.
            SchedulerEvent.AttemptEvent.RunBegan.class,
            // Simulated jobs do not split.
            SchedulerEvent.AttemptEvent.TreeLacksSpace.class,
            // With a store that does not outlive the process.
            SchedulerEvent.CancelAll.class));
    return expected;
  }

  @Test
  @Tag("quick")
  void sameSeedGivesTheSameTranscript() {
    for (long seed = 0; seed < 10; seed++) {
      Transcript first = Simulation.replay(seed);
      assertThat(first.lines()).hasSizeGreaterThan(50);
      assertThat(Simulation.replay(seed).lines()).isEqualTo(first.lines());
    }
  }
}
