package io.grapevine.scheduler;

import io.grapevine.job.Failure;
import io.grapevine.job.JobSpec;
import io.grapevine.job.RefusalReason;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides what follows when a payload does not fit a worker's schema. During a rolling deployment
 * the workers of one type have different schemas, so each schema may reject a job once, and that
 * costs no attempt. The job fails when the schemas of all connected workers have rejected it.
 */
record Mismatches(AttemptBudget attempts, WorkerRegistry registry) {
  /** Whether this worker would reject the job. That is unknown before its first bid. */
  boolean rulesOut(KnownWorker worker) {
    return attempts.has(
        it -> {
          String rejecting = it.failure == null ? null : it.failure.schema();
          return rejecting != null
              && worker.attributes().find(Failure.SCHEMA_ATTRIBUTE).equals(Optional.of(rejecting));
        });
  }

  /** The latest rejection; empty if there is none, or if a worker has started the job since. */
  Optional<Attempt> pending() {
    return attempts.all().reversed().stream()
        .takeWhile(it -> it.startedAt == null)
        .filter(it -> it.failure != null && it.failure.schema() != null)
        .findFirst();
  }

  /**
   * Whether no connected worker is left. One that is unable to work for the moment still counts.
   */
  boolean areUnanimous(JobSpec job, Instant now) {
    List<PeerId> connected = new ArrayList<>();
    registry.workers().stream()
        .filter(it -> it.isPresent(now))
        .forEach(it -> connected.add(it.id()));
    registry.offers().refusals().stream()
        .filter(it -> it.reason() == RefusalReason.UNAVAILABLE)
        .forEach(it -> connected.add(it.worker()));
    List<KnownWorker> allowed =
        connected.stream().map(registry::worker).filter(it -> it.isAllowed(job)).toList();
    return !allowed.isEmpty() && allowed.stream().allMatch(this::rulesOut);
  }
}
