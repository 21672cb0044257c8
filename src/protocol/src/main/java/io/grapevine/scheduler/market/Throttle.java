package io.grapevine.scheduler.market;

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
 * Delays the awards of one kind of job while workers report a rate limit. Workers may share an API
 * key or IP address, so those that recently reported a limit share one {@link AdaptiveRateLimit}
 * and take turns. Other workers are not throttled: they may have no such limit, and a worker that
 * falsely reports one must not be able to block them.
 *
 * <p>A backoff lasts only while one of the rate-limited jobs is still waiting. For example,
 * cancelling the job that got {@code Retry-After: 7200} lets the other jobs of its kind try again.
 */
public final class Throttle {
  /** How long a worker stays throttled after its requested backoff has ended. */
  private static final Duration LIMITED = Duration.ofMinutes(1);

  private final Map<PeerId, Report> reports = new BoundedMap<>(WorkerRegistry.MAX_WORKERS);

  /** The unfinished jobs that were refused because of a rate limit. */
  private final Set<JobId> refused = new LinkedHashSet<>();

  private AdaptiveRateLimit<Booking> pace = new AdaptiveRateLimit<>(Duration.ZERO);

  /**
   * A worker's latest report of a rate limit.
   *
   * @param turnAt the time until which this worker yields awards to the other throttled workers
   */
  private record Report(Instant until, String detail, Instant turnAt) {}

  /** Records the start of an attempt. */
  public void started(Booking attempt, Instant now) {
    if (!reports.isEmpty()) {
      reports.values().removeIf(report -> !now.isBefore(report.until()));
      if (reports.isEmpty()) {
        pace = new AdaptiveRateLimit<>(Duration.ZERO);
      }
    }
    pace.started(attempt, now);
    Report report = reports.get(attempt.worker());
    if (report != null) {
      pace.advance(now);
      // Rotate among the throttled workers, because each may have a separate limit and the fastest
      // must not get all awards.
      Duration round = pace.interval().multipliedBy(2L * reports.size() - 1).dividedBy(2);
      reports.put(attempt.worker(), new Report(report.until(), report.detail(), now.plus(round)));
    }
  }

  /** Records that a rate limit stopped an attempt. */
  public void refused(JobSpec job, Booking attempt, Failure failure, Instant now) {
    refused.add(job.id());
    Duration asked = failure.retryAfter();
    Instant until = now.plus(LIMITED).plus(Objects.requireNonNullElse(asked, Duration.ZERO));
    reports.put(attempt.worker(), new Report(until, failure.detail(), now));
    // The backoff is shared, but it applies to another worker only until that worker's own report
    // expires.
    pace.refused(attempt, asked, other -> isLimited(other.worker(), now), now);
  }

  /**
   * Records that a job has left the scheduler, and lifts the backoff if no rate-limited job
   * remains.
   */
  public void left(JobId job, Instant now) {
    if (refused.remove(job) && refused.isEmpty() && now.isBefore(blockedUntil())) {
      reports.clear();
      pace = new AdaptiveRateLimit<>(Duration.ZERO);
    }
  }

  /** The end of the latest backoff; in the past if there is none. */
  public Instant blockedUntil() {
    return pace.blockedUntil();
  }

  /** Whether the worker has reported a rate limit recently. */
  public boolean isLimited(PeerId worker, Instant now) {
    Report report = reports.get(worker);
    return report != null && now.isBefore(report.until());
  }

  public boolean isAnyLimited(Instant now) {
    return reports.keySet().stream().anyMatch(worker -> isLimited(worker, now));
  }

  /** Returns when the worker may get its next award; {@code Instant.MIN} if it is not throttled. */
  public Instant nextAt(PeerId worker) {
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
