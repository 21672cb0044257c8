package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.Pace;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Holds back the awards of one kind of job while workers report a limit. Workers may be behind one
 * key or address, so those that reported one lately keep one {@link Pace} together, and take turns.
 * The others are free: they may have no such limit, and a worker that lies cannot stop them.
 *
 * <p>A pause lasts only as long as a job that was refused still waits. So cancelling the job that
 * got {@code Retry-After: 7200} lets the others of its kind try again.
 */
final class Throttle {
  /** A worker keeps the common pace for this time after the pause that it asked for itself. */
  private static final Duration LIMITED = Duration.ofMinutes(1);

  /** The items of a share begin at once, so it has only those whose turns are within this time. */
  private static final Duration BURST = Duration.ofMillis(100);

  private final Map<PeerId, Report> reports = new BoundedMap<>(WorkerRegistry.WORKERS_MAX);

  /** The unfinished jobs and batches that a limit has refused. */
  private final Set<JobId> refused = new LinkedHashSet<>();

  private Pace<Attempt> pace = new Pace<>(Duration.ZERO);

  /**
   * @param turnAt until when the worker leaves the awards to the others
   */
  private record Report(Instant until, String detail, Instant turnAt) {}

  /** An attempt with so many items begins. */
  void started(Attempt attempt, int items, Instant now) {
    if (!reports.isEmpty()) {
      reports.values().removeIf(report -> !now.isBefore(report.until()));
      if (reports.isEmpty()) {
        pace = new Pace<>(Duration.ZERO);
      }
    }
    pace.started(attempt, items, now);
    Report report = reports.get(attempt.worker);
    if (report != null) {
      pace.advance(items, now);
      // Each worker may have a limit of its own, so the quickest one must not get all awards.
      Duration round = pace.interval().multipliedBy(items * (2L * reports.size() - 1)).dividedBy(2);
      reports.put(attempt.worker, new Report(report.until(), report.detail(), now.plus(round)));
    }
  }

  /** A limit has stopped an attempt after so many of its items. */
  void refused(JobSpec job, Attempt attempt, int done, Failure failure, Instant now) {
    refused.add(Objects.requireNonNullElse(job.batch(), job.id()));
    Duration asked = failure.retryAfter();
    Instant until = now.plus(LIMITED).plus(Objects.requireNonNullElse(asked, Duration.ZERO));
    reports.put(attempt.worker, new Report(until, failure.detail(), now));
    // A long pause holds for the others only as long as their own reports do.
    pace.refused(attempt, done, asked, other -> isLimited(other.worker, now), now);
  }

  /** A job or batch no longer waits here. */
  void left(JobId job, Instant now) {
    if (refused.remove(job) && refused.isEmpty() && now.isBefore(pausedUntil())) {
      reports.clear();
      pace = new Pace<>(Duration.ZERO);
    }
  }

  /** The end of the latest pause; in the past if there is none. */
  Instant pausedUntil() {
    return pace.pausedUntil();
  }

  private boolean isLimited(PeerId worker, Instant now) {
    Report report = reports.get(worker);
    return report != null && now.isBefore(report.until());
  }

  /** When this worker may get its next award; the far past if it has no limit. */
  Instant nextAt(PeerId worker) {
    Report report = reports.get(worker);
    return report == null ? Instant.MIN : min(max(pace.nextAt(), report.turnAt()), report.until());
  }

  /** Most items of the next share for this worker. */
  int itemsMax(PeerId worker, Instant now) {
    return isLimited(worker, now) && pace.interval().isPositive()
        ? (int) Math.max(1, BURST.dividedBy(pace.interval()))
        : Integer.MAX_VALUE;
  }

  /** What this worker said of its limit; empty if none slows it down. */
  Optional<Refusal> reason(PeerId worker, Instant now) {
    return Optional.ofNullable(reports.get(worker))
        .filter(_ -> isLimited(worker, now) && pace.interval().isPositive())
        .map(report -> new Refusal(0, worker, RefusalReason.UNAVAILABLE, report.detail()));
  }
}
