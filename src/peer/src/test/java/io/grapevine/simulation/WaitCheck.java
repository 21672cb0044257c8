package io.grapevine.simulation;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.WaitReason;
import io.grapevine.scheduler.core.ActiveJobs;
import io.grapevine.scheduler.market.QuarantinePolicy;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Checks that no due job waits long beside an idle, healthy worker that suits it, unless its
 * requester gives a true reason. The truth comes from the workers and the histories, and not from
 * the scheduler. Whatever the reason, no job waits beside an idle worker for longer than a
 * quarantine and its backoffs. The world must have one requester and one work type.
 */
final class WaitCheck {
  /** A last attempt may wait a minute for another worker, and then half a minute in the store. */
  private static final int MAX_UNEXPLAINED_SECONDS = 100;

  /** After a quarantine, a job may still wait for its last attempt, and then in the store. */
  private static final long MAX_WITHHELD_SECONDS =
      QuarantinePolicy.BASELINE_TIME
          .plus(QuarantinePolicy.LAST_ATTEMPT_WAIT)
          .plus(ActiveJobs.MAX_BACKOFF)
          .toSeconds();

  private final Network network;
  private final Safety safety;
  private final Map<SimulatedPeer, Map<ObservedJob, Integer>> unexplained = new HashMap<>();
  private final Map<SimulatedPeer, Integer> runs = new HashMap<>();

  /** For each worker, the idle seconds that each start of a job has waited since another's work. */
  private final Map<SimulatedPeer, Map<Start, Integer>> withheld = new HashMap<>();

  private record Start(JobId job, long earlierStarts) {}

  WaitCheck(Network network, Safety safety) {
    this.network = network;
    this.safety = safety;
  }

  void secondPassed() {
    for (SimulatedPeer worker : network.peers()) {
      int begun = safety.runsAt(worker);
      boolean hasBegunNone = Objects.equals(runs.put(worker, begun), begun);
      if ((worker.worksForReal() && !hasBegunNone) || worker.isInHandler()) {
        withheld.keySet().removeIf(other -> other != worker);
      }
      if (hasBegunNone && worker.isHealthy() && !isRunning(worker)) {
        waitingFor(worker).forEach(it -> check(it, worker));
      } else {
        unexplained.remove(worker);
      }
      // Bad input makes a worker look broken, so this holds for a broken one too.
      if (hasBegunNone && worker.worksForReal() && !isRunning(worker)) {
        waitingFor(worker).forEach(it -> checkWithheld(it.job, worker));
      }
    }
  }

  private Stream<ObservedJob> waitingFor(SimulatedPeer worker) {
    return safety.jobs().values().stream()
        .filter(it -> it.outcome == null && worker.suits(it.job.spec()))
        .filter(
            it ->
                it.job.attempts().stream()
                    .noneMatch(one -> one.startedAt() != null && one.end() == null));
  }

  private void checkWithheld(Job job, SimulatedPeer idle) {
    long starts = job.attempts().stream().filter(it -> it.worker().equals(idle.id())).count();
    int seconds =
        withheld
            .computeIfAbsent(idle, _ -> new HashMap<>())
            .merge(new Start(job.id(), starts), 1, Integer::sum);
    Safety.require(
        seconds <= MAX_WITHHELD_SECONDS,
        "no job is kept from an idle worker for longer than a quarantine and its backoffs",
        idle,
        job);
  }

  private void check(ObservedJob waiting, SimulatedPeer idle) {
    var reason = waiting.requester.requester().waitReason(waiting.job.spec());
    // The scheduler has no reason for a job that waits out a backoff in the store.
    boolean isExplained =
        reason
            .map(it -> isTrue(it, waiting.job, idle))
            .orElseGet(() -> looksBroken(idle) || awaitsBusyWorker(waiting.job, idle));
    if (!isExplained) {
      int seconds =
          unexplained.computeIfAbsent(idle, _ -> new HashMap<>()).merge(waiting, 1, Integer::sum);
      Safety.require(
          seconds <= MAX_UNEXPLAINED_SECONDS,
          "no due job waits long beside an idle, healthy worker without a true reason",
          idle,
          reason,
          waiting.job);
    }
  }

  private boolean isTrue(WaitReason reason, Job job, SimulatedPeer idle) {
    boolean namesBusyWorker =
        reason.workers().stream().anyMatch(it -> isRunning(network.peer(it.id())));
    return switch (reason.cause()) {
      case BETTER_WORKER -> namesBusyWorker;
      case OTHER_WORKER ->
          namesBusyWorker && job.attempts().stream().anyMatch(it -> it.worker().equals(idle.id()));
      case BUSY -> namesBusyWorker && looksBroken(idle);
      // A deferral by another worker is shown ahead of a quarantine.
      case QUARANTINE, THROTTLED -> looksBroken(idle);
      default -> false;
    };
  }

  private boolean awaitsBusyWorker(Job job, SimulatedPeer failed) {
    long failures =
        job.attempts().stream()
            .filter(it -> it.end() == AttemptEnd.WORK_FAILED && it.worker().equals(failed.id()))
            .count();
    return failures > 0
        && failures == job.spec().maxAttempts() - 1
        && network.peers().stream().anyMatch(WaitCheck::isRunning);
  }

  /** Whether a worker has failed since its latest success, while another one has succeeded. */
  private boolean looksBroken(SimulatedPeer worker) {
    return safety.isFailing(worker)
        && safety.jobs().values().stream()
            .flatMap(it -> it.job.attempts().stream())
            .anyMatch(it -> it.end() == AttemptEnd.SUCCEEDED && !it.worker().equals(worker.id()));
  }

  private static boolean isRunning(SimulatedPeer worker) {
    return worker.isAlive() && worker.worker().load(0, 0, _ -> false).running() > 0;
  }
}
