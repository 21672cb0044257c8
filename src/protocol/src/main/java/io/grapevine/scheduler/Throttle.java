package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.AdaptiveRateLimit;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Holds back the awards of one kind of job while workers report a rate limit. Workers may share an
 * API key or IP address, so those that recently reported a limit share one {@link
 * AdaptiveRateLimit} and take turns. Other workers are not throttled: they may have no such limit,
 * and a worker that lies cannot stop them.
 *
 * <p>A backoff lasts only as long as a job that was refused still waits. So cancelling the job that
 * got {@code Retry-After: 7200} lets the others of its kind try again.
 */
final class Throttle {
  /** How long a worker stays throttled after the end of the backoff that it asked for. */
  private static final Duration LIMITED = Duration.ofMinutes(1);

  private final Map<PeerId, Report> reports = new BoundedMap<>(WorkerRegistry.MAX_WORKERS);

  /** The unfinished jobs that a limit has refused. */
  private final Set<JobId> refused = new LinkedHashSet<>();

  private AdaptiveRateLimit<Attempt> pace = new AdaptiveRateLimit<>(Duration.ZERO);

  /**
   * A worker's latest report of a rate limit.
   *
   * @param turnAt until when the worker leaves the awards to the others
   */
  private record Report(Instant until, String detail, Instant turnAt) {}

  /** Records the start of an attempt. */
  void started(Attempt attempt, Instant now) {
    if (!reports.isEmpty()) {
      reports.values().removeIf(report -> !now.isBefore(report.until()));
      if (reports.isEmpty()) {
        pace = new AdaptiveRateLimit<>(Duration.ZERO);
      }
    }
    pace.started(attempt, now);
    Report report = reports.get(attempt.worker);
    if (report != null) {
      pace.advance(now);
      // Each worker may have a limit of its own, so the quickest one must not get all awards.
      Duration round = pace.interval().multipliedBy(2L * reports.size() - 1).dividedBy(2);
      reports.put(attempt.worker, new Report(report.until(), report.detail(), now.plus(round)));
    }
  }

  /** Records that a rate limit stopped an attempt. */
  void refused(JobSpec job, Attempt attempt, Failure failure, Instant now) {
    refused.add(job.id());
    Duration asked = failure.retryAfter();
    Instant until = now.plus(LIMITED).plus(Objects.requireNonNullElse(asked, Duration.ZERO));
    reports.put(attempt.worker, new Report(until, failure.detail(), now));
    // The backoff is shared, but it holds back each other worker only until that worker's own
    // report
    // expires.
    pace.refused(attempt, asked, other -> isLimited(other.worker, now), now);
  }

  /**
   * Notes that a job has left the scheduler, and lifts the backoff if it was the last refused one.
   */
  void left(JobId job, Instant now) {
    if (refused.remove(job) && refused.isEmpty() && now.isBefore(blockedUntil())) {
      reports.clear();
      pace = new AdaptiveRateLimit<>(Duration.ZERO);
    }
  }

  /** The end of the latest backoff; in the past if there is none. */
  Instant blockedUntil() {
    return pace.blockedUntil();
  }

  /** Whether this worker has reported a rate limit lately. */
  boolean isLimited(PeerId worker, Instant now) {
    Report report = reports.get(worker);
    return report != null && now.isBefore(report.until());
  }

  /** When this worker may get its next award; the far past if it has no limit. */
  Instant nextAt(PeerId worker) {
    Report report = reports.get(worker);
    return report == null ? Instant.MIN : min(max(pace.nextAt(), report.turnAt()), report.until());
  }

  /** The rate limit that this worker reported; empty if the worker is not throttled. */
  Optional<Refusal> reason(PeerId worker, Instant now) {
    return Optional.ofNullable(reports.get(worker))
        .filter(_ -> isLimited(worker, now) && pace.interval().isPositive())
        .map(report -> new Refusal(0, worker, RefusalReason.UNAVAILABLE, report.detail()));
  }
}
