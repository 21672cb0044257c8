package io.grapevine.scheduler.attempt;

import io.grapevine.job.Failure;
import io.grapevine.job.JobSpec;
import io.grapevine.job.RefusalReason;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.WorkerRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides what happens when a payload does not match a worker's schema. During a rolling
 * deployment, the workers of one work type may have different schema versions. Each version may
 * therefore reject a job once without using up an attempt. The job fails when the schemas of all
 * connected workers have rejected it.
 *
 * <p>A worker that has bid for such jobs and was lost only recently still counts as connected.
 * Otherwise a short outage of the first upgraded worker would fail the child jobs that it created
 * with a new parameter.
 */
public record Mismatches(AttemptBudget attempts, WorkerRegistry registry) {
  public static final Duration LOST_WORKER_GRACE = Duration.ofMinutes(5);

  /**
   * Whether the worker's schema has already rejected the job. False before the worker's first bid,
   * when its schema is unknown.
   */
  boolean rulesOut(KnownWorker worker) {
    return worker.attributes().find(Failure.SCHEMA_ATTRIBUTE).filter(this::hasRejected).isPresent();
  }

  private boolean hasRejected(String schema) {
    return attempts.has(it -> it.failure != null && schema.equals(it.failure.schema()));
  }

  /** The latest rejection; empty if there is none, or if a worker has started the job since. */
  Optional<Attempt> pending() {
    return attempts.all().reversed().stream()
        .takeWhile(it -> it.startedAt == null)
        .filter(it -> it.failure != null && it.failure.schema() != null)
        .findFirst();
  }

  /**
   * Whether the schemas of all connected workers have rejected the job. Temporarily unavailable
   * workers count as connected.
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
    return !allowed.isEmpty()
        && allowed.stream().allMatch(this::rulesOut)
        && registry.workers().stream()
            .filter(it -> it.isAllowed(job))
            .flatMap(it -> it.schemaSeenSince(now.minus(LOST_WORKER_GRACE)).stream())
            .allMatch(this::hasRejected);
  }
}
