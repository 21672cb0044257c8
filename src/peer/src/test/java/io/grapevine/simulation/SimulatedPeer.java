package io.grapevine.simulation;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobSpec;
import io.grapevine.job.selection.Readiness;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.Comparables;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Randomised;
import io.grapevine.worker.Worker;
import io.grapevine.worker.WorkerConfig;
import io.grapevine.worker.WorkerEffect;
import io.grapevine.worker.WorkerEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One peer with the production's scheduler and worker. It can die and live again, with the same id
 * and what is in its store. Its clock differs from those of others, except where they share a
 * store.
 */
final class SimulatedPeer {
  private final int number;
  private final Behaviour behaviour;
  private final PeerId id;
  private final World world;
  private final Safety safety;
  private final WorkerConfig workerConfig;
  private final int slots;
  private final Duration clockSkew;
  private final SimulatedRequester requester;
  private final SimulatedWorker workerEffects;
  private final Timer workerTimer = new Timer(() -> tellWorker(new WorkerEvent.DeadlineReached()));
  private Worker worker;
  private boolean alive = true;
  private int life = 1;

  /** How long a run takes to notice that it has to defer its job. */
  int maxDeferralMillis = 5;

  private Instant inHandlerUntil = Instant.MIN;
  private Instant unableUntil = Instant.MIN;
  private Instant fullUntil = Instant.MIN;
  private Detection detection = Detection.AT_OFFER;

  /** What makes its worker fail every job at once, also after a restart. */
  @Nullable Defect defect;

  enum Defect {
    /** The worker fails, and allows a retry. */
    NO_ENCODER,
    /** The worker takes every payload for bad input, which ends the job. */
    NO_DECODER;

    Failure failure() {
      return this == NO_ENCODER
          ? Failure.transientFailure(FailureCode.WORK_FAILED, "no encoder")
          : Failure.permanent(FailureCode.INPUT_REJECTED, "not a video");
    }
  }

  /** The first step at which a worker notices that it is unable to work. */
  enum Detection {
    AT_OFFER,
    AT_AWARD,
    AT_RUN
  }

  SimulatedPeer(
      int number,
      Behaviour behaviour,
      WorkerConfig workerConfig,
      SchedulerConfig schedulerConfig,
      SimulatedStore store,
      World world,
      Network network,
      Safety safety) {
    this.number = number;
    this.behaviour = behaviour;
    this.id = JobSamples.peer(number);
    this.world = world;
    this.safety = safety;
    this.workerConfig = workerConfig;
    this.slots = workerConfig.concurrency().values().stream().mapToInt(each -> each).sum();
    this.clockSkew = store.clockSkew();
    this.requester = new SimulatedRequester(this, world, network, safety, store, schedulerConfig);
    this.workerEffects = new SimulatedWorker(this, behaviour, world, network);
    this.worker = newWorker();
  }

  /** No two lives give their reservations the same names. */
  private Worker newWorker() {
    return new Worker(id, workerConfig, Randomised.ofSeed(1_000L * number + life));
  }

  int number() {
    return number;
  }

  PeerId id() {
    return id;
  }

  boolean isAlive() {
    return alive;
  }

  /** Counts from 1; one more after each death. */
  int life() {
    return life;
  }

  WorkerConfig workerConfig() {
    return workerConfig;
  }

  /** The slots for all its work types together. */
  int slots() {
    return slots;
  }

  /** Whether its worker has the type of a job, and meets its requirements. */
  boolean suits(JobSpec job) {
    return workerConfig.concurrency().containsKey(job.type())
        && job.options().requirements().hard().stream()
            .allMatch(each -> each.isMetBy(workerConfig.attributes()));
  }

  /** Results of earlier lives that it read from its disk for a requester. */
  long recovered() {
    return workerEffects.recovered();
  }

  Worker worker() {
    return worker;
  }

  SimulatedRequester requester() {
    return requester;
  }

  void disableWorker(Duration time, Detection noticed) {
    log(() -> "is unable to work for " + time + ", which it notices " + noticed);
    unableUntil = world.now().plus(time);
    detection = noticed;
  }

  boolean isUnable(Detection step) {
    return world.now().isBefore(unableUntil) && detection.compareTo(step) <= 0;
  }

  /** Whether its worker would succeed at a job with good input. */
  boolean isHealthy() {
    return worksForReal() && defect == null;
  }

  /** Notes that a handler has begun real work, which takes this long. */
  void handlerRunsFor(Duration time) {
    inHandlerUntil = Comparables.max(inHandlerUntil, world.now().plus(time));
  }

  boolean isInHandler() {
    return alive && world.now().isBefore(inHandlerUntil);
  }

  /** Whether its worker would run a job, and neither defer nor ignore it. */
  boolean worksForReal() {
    return alive
        && !isUnable(Detection.AT_RUN)
        && (behaviour == Behaviour.HONEST || behaviour == Behaviour.SLOW);
  }

  Readiness readiness() {
    return isUnable(Detection.AT_OFFER)
        ? Readiness.unavailable("its disk is full")
        : Readiness.READY;
  }

  /** Its requester has no room for results during this time. */
  void fillStore(Duration time) {
    log(() -> "has no room for results for " + time);
    fullUntil = world.now().plus(time);
  }

  boolean hasSpaceForResults() {
    return !world.now().isBefore(fullUntil);
  }

  /** What its own clock shows. */
  Instant clock() {
    return world.now().plus(clockSkew);
  }

  /**
   * Dies.
   *
   * @param keepsDisk whether what it wrote survives
   */
  void crash(boolean keepsDisk) {
    boolean keepsStore = keepsDisk || requester.store().isShared();
    world.transcript().add(world.now(), () -> this + " dies" + (keepsDisk ? "" : " with its disk"));
    alive = false;
    life++;
    requester.crash();
    if (!keepsStore) {
      requester.store().wipe();
    }
    safety.died(this, keepsStore);
    workerEffects.crash(keepsDisk);
    worker = newWorker();
  }

  /** Does nothing if it is alive. */
  void restart() {
    if (alive) {
      return;
    }
    alive = true;
    world.transcript().add(world.now(), () -> this + " lives again");
    tellWorker(new WorkerEvent.ResultsFound(workerEffects.stored()));
    requester.restart();
  }

  /** A worker has news of an attempt. */
  void tellAttempt(AttemptEvent event) {
    requester.handle(event);
  }

  void tellWorker(WorkerEvent event) {
    if (!alive) {
      return;
    }
    if ((event instanceof WorkerEvent.AwardReceived || event instanceof WorkerEvent.RunFailed)
        && isUnable(Detection.AT_AWARD)) {
      workerConfig
          .concurrency()
          .keySet()
          .forEach(type -> tellWorker(new WorkerEvent.BidsWithdrawn(type)));
    }
    log(() -> "worker " + event);
    List<WorkerEffect> effects = worker.handle(event, clock());
    safety.workerStepped(this, effects);
    for (WorkerEffect effect : effects) {
      log(() -> "  " + effect);
      workerEffects.carryOut(effect);
    }
    workerTimer.set(worker.nextDeadline());
  }

  /** An award arrives on a fresh stream. */
  void awarded(WorkStream stream, WorkerEvent.AwardReceived award) {
    safety.awardArrived(stream);
    if (workerEffects.accept(stream)) {
      boolean isSuccessor = !stream.requester.peer.id().equals(stream.assignment.requester());
      tellWorker(isSuccessor ? new WorkerEvent.SuccessorArrived(award, stream.isEntitled) : award);
    }
  }

  /** A message arrives after the award. */
  void received(WorkStream stream, WorkerEvent event) {
    if (stream.isEntitled) {
      tellWorker(event);
      if (!stream.worker.open) {
        workerEffects.forget(stream, true);
      }
    }
  }

  /** A stream of an attempt broke under its worker. */
  void streamLost(WorkStream stream) {
    if (workerEffects.forget(stream, false) && stream.isEntitled) {
      tellWorker(new WorkerEvent.RequesterLost(stream.assignment));
    }
  }

  /** The timer of a scheduler or a worker. It may be late, and it dies with its peer. */
  final class Timer {
    private final Runnable timeUp;
    private Instant deadline = Instant.MAX;
    private Instant armedFor = Instant.MAX;
    private int armedIn;

    Timer(Runnable timeUp) {
      this.timeUp = timeUp;
    }

    void set(Optional<Instant> next) {
      deadline = next.orElse(Instant.MAX);
      if (armedIn != life) {
        armedIn = life;
        armedFor = Instant.MAX;
      }
      arm();
    }

    private void arm() {
      Instant due = deadline;
      if (due.isBefore(armedFor)) {
        armedFor = due;
        int inLife = life;
        Duration wait = due.isAfter(clock()) ? Duration.between(clock(), due) : Duration.ZERO;
        world.after(
            wait.plus(world.upTo(world.faults().lateTimerMillis())),
            () -> {
              if (life == inLife && armedFor.equals(due)) {
                fire();
              }
            });
      }
    }

    private void fire() {
      armedFor = Instant.MAX;
      Instant due = deadline;
      if (due.isAfter(clock())) {
        arm();
      } else {
        timeUp.run();
        Safety.require(
            !deadline.equals(due), "no timer is set again for the past", SimulatedPeer.this, due);
      }
    }
  }

  void log(Supplier<String> line) {
    world.transcript().add(world.now(), () -> this + " " + line.get());
  }

  @Override
  public String toString() {
    return "peer" + number;
  }
}
