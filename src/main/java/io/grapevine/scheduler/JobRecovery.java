package io.grapevine.scheduler;

import io.grapevine.job.JobId;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Jobs that wait until the scheduler has read their histories from the journal. {@link Reason} says
 * why.
 */
final class JobRecovery {
  /** The pause before a failed read is repeated. */
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** Most jobs with the reason {@link Reason#UNCERTAIN}. The next start finds the others. */
  private static final int UNCERTAIN_MAX = 10_000;

  private final Map<JobId, Wait> jobs = new LinkedHashMap<>();
  private Optional<Instant> next = Optional.empty();

  /** Why a job waits. */
  enum Reason {
    /** An entry could not be stored, or the job may belong to another requester. */
    SUSPENDED,
    /** It is unknown whether the journal has the job. */
    UNCERTAIN,
    /** Its state machine failed because of a defect, and the job has to end. */
    FAULTED
  }

  /**
   * A job that waits.
   *
   * @param cancellation the client's reason, if it cancelled the job meanwhile
   */
  record Wait(Reason reason, @Nullable String cancellation) {}

  /** Lets a job wait until its history is read. */
  void add(JobId job, Reason reason, Instant now) {
    if (reason == Reason.UNCERTAIN && (jobs.containsKey(job) || jobs.size() >= UNCERTAIN_MAX)) {
      return;
    }
    jobs.put(job, new Wait(reason, null));
    // The journal works, so there is no reason to wait.
    Instant at = reason == Reason.FAULTED ? now : now.plus(PAUSE);
    next = Optional.of(next.filter(at::isAfter).orElse(at));
  }

  /** Notes that the client has cancelled a job, if it waits here. */
  void cancel(JobId job, String reason) {
    jobs.computeIfPresent(job, (_, wait) -> new Wait(wait.reason(), reason));
  }

  /** The jobs whose histories are to be read now. */
  Set<JobId> due(Instant now) {
    if (next.isEmpty() || now.isBefore(next.get())) {
      return Set.of();
    }
    next = Optional.empty();
    return new LinkedHashSet<>(jobs.keySet());
  }

  /** Ends the wait of a job; empty if it does not wait. */
  Optional<Wait> remove(JobId job) {
    return Optional.ofNullable(jobs.remove(job));
  }

  /** Schedules the next read if jobs are left. */
  void retry(Instant now) {
    next = jobs.isEmpty() ? Optional.empty() : Optional.of(now.plus(PAUSE));
  }

  Optional<Instant> nextDeadline() {
    return next;
  }
}
