package io.grapevine.simulation;

import static io.grapevine.simulation.SimulatedPeer.Defect.NO_DECODER;
import static io.grapevine.simulation.SimulatedPeer.Defect.NO_ENCODER;
import static io.grapevine.testing.JobSamples.ECHO;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.queue.JobQueueLimits;
import io.grapevine.simulation.SimulatedPeer.Defect;
import io.grapevine.simulation.SimulatedPeer.Detection;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.Settings;
import io.grapevine.worker.WorkerEvent;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Worlds whose only fault is a worker that fails every job at once, never starts one, or is killed.
 * A healthy worker needs a second for a job on average, and a slow one twenty.
 */
@Tag("slow")
class BrokenWorkerSimulationTest {
  private static final int WORLDS = Integer.getInteger("grapevine.simulation.worlds", 100);

  @Test
  void oneBrokenWorkerFailsNoJobThatMayBeRetriedAndFewOthers() {
    Randomised.runs(WORLDS / 10).check(BrokenWorkerSimulationTest::runAnyWorld);
  }

  private static void runAnyWorld(RandomGenerator random) {
    Cluster cluster = new Cluster(random, anyQueue(random));
    cluster.network.hasShortJobs = random.nextInt(3) == 0;
    Behaviour speed = random.nextInt(5) == 0 ? Behaviour.SLOW : Behaviour.HONEST;
    SimulatedPeer healthy = cluster.healthy(speed, 1 + random.nextInt(4));
    SimulatedPeer broken =
        cluster.broken(random.nextInt(3) == 0 ? NO_DECODER : NO_ENCODER, 1 + random.nextInt(4));
    if (random.nextBoolean()) {
      Duration pause = cluster.world.upTo(40_000);
      cluster.world.after(
          cluster.world.upTo(3_000), () -> healthy.disableWorker(pause, Detection.AT_OFFER));
    }
    int maxAttempts = 1 + random.nextInt(4);

    int seconds = cluster.run(1 + random.nextInt(50), maxAttempts);

    assertThat(cluster.attemptsAt(broken)).isLessThanOrEqualTo(mostAttempts(broken, seconds));
    boolean isRetried = broken.defect == NO_ENCODER && maxAttempts > 1;
    assertThat(cluster.failed()).isEqualTo(isRetried ? 0 : cluster.attemptsAt(broken));
  }

  /** Until its third failure a worker fills its slots, and then it gets only trials. */
  private static int mostAttempts(SimulatedPeer broken, int seconds) {
    return 2 + broken.slots() + (int) (Math.log(seconds + 1) / Math.log(2)) + seconds / 300;
  }

  @ParameterizedTest
  @CsvSource({
    "HONEST, 0, 1, 3",
    "HONEST, 20, 1, 3",
    "HONEST, 20, 1, 2",
    "SLOW, 0, 1, 3",
    "HONEST, 0, 2, 3",
    "HONEST, 20, 2, 3",
    "SLOW, 0, 2, 3"
  })
  void backlogSucceedsAtAHealthyWorkerThatIsBusyOrPaused(
      Behaviour speed, int pauseSeconds, int brokenWorkers, int maxAttempts) {
    simulate(
        cluster -> {
          cluster
              .healthy(speed, 2)
              .disableWorker(Duration.ofSeconds(pauseSeconds), Detection.AT_OFFER);
          for (int count = 0; count < brokenWorkers; count++) {
            cluster.broken(NO_ENCODER, 2);
          }
          cluster.run(100, maxAttempts);
          assertThat(cluster.failed()).isZero();
        });
  }

  @ParameterizedTest
  @CsvSource({"NO_DECODER, 3", "NO_ENCODER, 1"})
  void backlogThatIsNotRetriedLosesOnlyAFewJobs(Defect defect, int maxAttempts) {
    simulate(
        cluster -> {
          cluster.healthy(Behaviour.HONEST, 2);
          cluster.broken(defect, 2);
          cluster.run(200, maxAttempts);
          assertThat(cluster.failed()).isBetween(3L, 11L);
        });
  }

  /** The limit allows a tenth of a second for each attempt, and the backoffs of one job. */
  @ParameterizedTest
  @CsvSource({"NO_DECODER, 1, 10", "NO_ENCODER, 1, 35", "NO_DECODER, 3, 10", "NO_ENCODER, 3, 35"})
  void backlogThatFailsAtItsOnlyWorkerOrEverywhereIsNotSlowedDown(
      Defect defect, int workers, int limitSeconds) {
    simulate(
        cluster -> {
          for (int slots = 1; slots <= workers; slots++) {
            cluster.broken(defect, slots);
          }
          assertThat(cluster.run(100, 3)).isLessThanOrEqualTo(limitSeconds);
          assertThat(cluster.failed()).isEqualTo(100);
        });
  }

  @ParameterizedTest
  @EnumSource
  void repairedWorkerGetsItsShareAgain(Defect defect) {
    simulate(
        cluster -> {
          cluster.healthy(Behaviour.HONEST, 1);
          SimulatedPeer broken = cluster.broken(defect, 2);
          cluster.world.after(Duration.ofSeconds(10), () -> broken.defect = null);
          cluster.run(100, 3);
          assertThat(cluster.attemptsAt(broken)).isGreaterThan(30);
        });
  }

  @Test
  void workerThatBidsButNeverStartsHoldsUpNoLastAttempt() {
    simulateMany(
        cluster -> {
          SimulatedPeer flaky = cluster.healthy(Behaviour.HONEST, cluster.upTo(4));
          cluster.neverStarting();
          flaky.defect = NO_ENCODER;
          cluster.world.after(cluster.world.upTo(20_000), () -> flaky.defect = null);
          cluster.run(cluster.upTo(5), 1 + cluster.upTo(2));
        });
  }

  @Test
  void brokenWorkerFailsNoBacklogWhileTheHealthyOneIsAway() {
    simulateMany(
        cluster -> {
          cluster.kill(
              cluster.healthy(Behaviour.HONEST, cluster.upTo(4)),
              cluster.world.between(60_000, 570_000));
          cluster.broken(NO_ENCODER, cluster.upTo(4));
          cluster.run(2 + cluster.upTo(30), 3);
          assertThat(cluster.failed()).isZero();
        });
  }

  @Test
  void badInputEndsAtAProvenWorkerWhileTheOtherOneIsAway() {
    simulateMany(
        cluster -> {
          SimulatedPeer laptop = cluster.healthy(Behaviour.HONEST, 1);
          SimulatedPeer desktop = cluster.add(Behaviour.HONEST, ECHO, 1);
          cluster.run(60, 3);
          cluster.kill(laptop, Duration.ofDays(2));
          cluster.run(1, 3);
          // To the requester, bad files on which a command exits with 1 look just like this.
          desktop.defect = NO_ENCODER;

          cluster.run(3, 3);

          assertThat(cluster.failed()).isEqualTo(3);
        });
  }

  /** {@link WaitCheck} has the bound. */
  @Test
  void failingWorkerGetsTheBacklogElevenMinutesAfterTheOtherOneLastWorked() {
    Randomised.runs(WORLDS).check(BrokenWorkerSimulationTest::runWorldWhoseHealthyWorkerQuits);
  }

  private static void runWorldWhoseHealthyWorkerQuits(RandomGenerator random) {
    Cluster cluster = new Cluster(random, anyQueue(random));
    World world = cluster.world;
    SimulatedPeer quitter =
        cluster.healthy(world.chance(0.3) ? Behaviour.SLOW : Behaviour.HONEST, cluster.upTo(2));
    for (int count = world.chance(0.2) ? 2 : 1; count > 0; count--) {
      SimulatedPeer failing = cluster.add(Behaviour.HONEST, ECHO, cluster.upTo(2));
      cluster.run(random.nextInt(4), 3);
      failing.defect = world.chance(0.5) ? NO_ENCODER : NO_DECODER;
      if (world.chance(0.3)) {
        world.after(world.upTo(600_000), () -> cluster.kill(failing, world.upTo(5_000)));
      }
      if (world.chance(0.3)) {
        world.after(world.upTo(600_000), () -> failing.defect = null);
      }
    }
    quitter.maxDeferralMillis = world.chance(0.5) ? 5 : 20_000;
    Detection[] steps = Detection.values();
    world.after(
        world.upTo(10_000),
        world.chance(0.25)
            ? () -> cluster.kill(quitter, Duration.ofDays(1))
            : () -> quitter.disableWorker(Duration.ofDays(1), steps[random.nextInt(steps.length)]));
    cluster.run(cluster.upTo(20), cluster.upTo(3));
  }

  @Test
  void badInputHoldsUpNoGoodJobBesideAWorkerThatNeverStarts() {
    simulateMany(
        cluster -> {
          cluster.healthy(Behaviour.HONEST, cluster.upTo(4));
          cluster.neverStarting();
          int bad = cluster.upTo(20);
          cluster.submit(bad, 3, Simulation::isPoison);
          cluster.run(cluster.upTo(10), 3);
          assertThat(cluster.failed()).isEqualTo(bad);
        });
  }

  @Test
  void workerThatIsKilledWhileItDrainsCostsNoAttempt() {
    simulateMany(
        cluster -> {
          World world = cluster.world;
          SimulatedPeer rented = cluster.healthy(Behaviour.SLOW, cluster.upTo(4));
          if (world.chance(0.5)) {
            cluster.add(Behaviour.SLOW, ECHO, 1);
          }
          Duration notice = world.upTo(20_000);
          world.after(notice, () -> rented.tellWorker(new WorkerEvent.DrainRequested()));
          world.after(
              notice.plus(world.between(200, 5_000)),
              () -> cluster.kill(rented, world.upTo(120_000)));
          cluster.run(cluster.upTo(8), 1);
          assertThat(cluster.failed()).isZero();
        });
  }

  private static void simulateMany(Consumer<Cluster> scenario) {
    Randomised.runs(WORLDS / 10)
        .check(random -> scenario.accept(new Cluster(random, anyQueue(random))));
  }

  /** With little memory, jobs wait for their last attempt in the store. */
  private static JobQueueLimits anyQueue(RandomGenerator random) {
    return random.nextInt(3) == 0 ? new JobQueueLimits(4, 1_000, 4, 500) : Settings.queue();
  }

  private static void simulate(Consumer<Cluster> scenario) {
    Randomised.runs(1 + WORLDS / 1_000)
        .check(random -> scenario.accept(new Cluster(random, Settings.queue())));
  }

  /** One requester and its workers. */
  private static final class Cluster {
    final World world;
    final Network network;
    private final Safety safety = new Safety();
    private final JobQueueLimits queue;
    private final SimulatedPeer requester;

    Cluster(RandomGenerator random, JobQueueLimits queue) {
      this.queue = queue;
      world = new World(random, FaultRates.calm(), Transcript.none());
      network = new Network(world);
      requester = add(Behaviour.HONEST, new WorkType("other"), 1);
    }

    /** Adds the first worker. It does one job, so that the requester knows it. */
    SimulatedPeer healthy(Behaviour speed, int slots) {
      SimulatedPeer peer = add(speed, ECHO, slots);
      run(1, 1);
      return peer;
    }

    SimulatedPeer broken(Defect defect, int slots) {
      SimulatedPeer peer = add(Behaviour.HONEST, ECHO, slots);
      peer.defect = defect;
      return peer;
    }

    /** Adds a worker that bids, and then ignores, declines or defers each award. */
    void neverStarting() {
      if (upTo(3) == 1) {
        add(Behaviour.MUTE, ECHO, upTo(4)).disableWorker(Duration.ofDays(1), Detection.AT_RUN);
      } else {
        add(Behaviour.HONEST, ECHO, upTo(4))
            .disableWorker(
                Duration.ofDays(1), world.chance(0.5) ? Detection.AT_AWARD : Detection.AT_RUN);
      }
    }

    void kill(SimulatedPeer worker, Duration away) {
      worker.crash(false);
      requester.requester().handle(new SchedulerEvent.Disconnected(worker.id()));
      world.after(away, worker::restart);
    }

    int upTo(int most) {
      return 1 + world.random().nextInt(most);
    }

    private SimulatedPeer add(Behaviour behaviour, WorkType type, int slots) {
      int number = network.peers().size() + 1;
      var store = new SimulatedStore(world, safety);
      var worker = Settings.worker(Map.of(type, slots)).config();
      SchedulerConfig config = Settings.scheduler(JobSamples.peer(number), queue);
      var peer =
          new SimulatedPeer(number, behaviour, worker, config, store, world, network, safety);
      store.share(peer);
      network.add(peer);
      return peer;
    }

    void submit(int jobs, int maxAttempts, Predicate<JobId> isWanted) {
      var options =
          JobOptions.builder().timeout(Duration.ofDays(1)).maxAttempts(maxAttempts).build();
      Stream.generate(world::nextJob)
          .filter(isWanted)
          .limit(jobs)
          .map(id -> new JobSpec(id, ECHO, JobSamples.content("clip"), options, null, "ada"))
          .forEach(requester.requester()::submit);
    }

    /** Submits jobs with good input, and returns the seconds until all have ended. */
    int run(int jobs, int maxAttempts) {
      submit(jobs, maxAttempts, id -> !Simulation.isPoison(id));
      WaitCheck waits = new WaitCheck(network, safety);
      int seconds = 0;
      while (safety.jobs().values().stream().anyMatch(job -> job.outcome == null)) {
        assertThat(++seconds).as("seconds until all jobs have ended").isLessThan(3_600);
        world.runFor(Duration.ofSeconds(1));
        waits.secondPassed();
      }
      return seconds;
    }

    long failed() {
      return (long) safety.jobs().size() - safety.outcomes().getOrDefault(JobStatus.SUCCEEDED, 0);
    }

    long attemptsAt(SimulatedPeer worker) {
      return safety.jobs().values().stream()
          .flatMap(watched -> watched.job.attempts().stream())
          .filter(attempt -> attempt.worker().equals(worker.id()) && attempt.mayHaveStarted())
          .count();
    }
  }
}
