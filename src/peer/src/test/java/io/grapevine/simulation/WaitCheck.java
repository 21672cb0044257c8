package io.grapevine.simulation;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Job;
import io.grapevine.job.WaitReason;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Checks that no due job waits long beside an idle, healthy worker that suits it, unless its
 * requester gives a true reason. The truth comes from the workers and the histories, and not from
 * the scheduler. The world must have one requester and one work type.
 */
final class WaitCheck {
  /** A last attempt may wait a minute for another worker, and then half a minute in the store. */
  private static final int MAX_UNEXPLAINED_SECONDS = 100;

  private final Network network;
  private final Safety safety;
  private final Map<SimulatedPeer, Map<ObservedJob, Integer>> unexplained = new HashMap<>();
  private final Map<SimulatedPeer, Integer> runs = new HashMap<>();

  WaitCheck(Network network, Safety safety) {
    this.network = network;
    this.safety = safety;
  }

  void secondPassed() {
    for (SimulatedPeer worker : network.peers()) {
      int begun = safety.runsAt(worker);
      boolean hasBegunNone = Objects.equals(runs.put(worker, begun), begun);
      if (hasBegunNone && worker.isHealthy() && !isRunning(worker)) {
        safety.jobs().values().stream()
            .filter(it -> it.outcome == null && worker.suits(it.job.spec()))
            .filter(
                it ->
                    it.job.attempts().stream()
                        .noneMatch(one -> one.startedAt() != null && one.end() == null))
            .forEach(it -> check(it, worker));
      } else {
        unexplained.remove(worker);
      }
    }
  }

  private void check(ObservedJob waiting, SimulatedPeer idle) {
    var reason = waiting.requester.requester().waitReason(waiting.job.spec());
    if (reason.filter(it -> isTrue(it, waiting.job, idle)).isEmpty()) {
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
      case QUARANTINE -> looksBroken(idle);
      default -> false;
    };
  }

  /** Whether a worker has failed since its latest success, while another one has succeeded. */
  private boolean looksBroken(SimulatedPeer worker) {
    return safety.isFailing(worker)
        && safety.jobs().values().stream()
            .flatMap(it -> it.job.attempts().stream())
            .anyMatch(it -> it.end() == AttemptEnd.SUCCEEDED && !it.worker().equals(worker.id()));
  }

  private static boolean isRunning(SimulatedPeer worker) {
    return worker.isHealthy() && worker.worker().load(0, 0, _ -> false).running() > 0;
  }
}
