package io.grapevine.scheduler.core;

import io.grapevine.job.JobId;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Tracks the jobs that are waiting for the scheduler to reload their histories from the store.
 * These are the only jobs whose stored state is unknown, because a write that failed may still have
 * been committed. A slow write causes no such uncertainty, because it has no timeout and its job
 * waits for the response.
 *
 * <p>A history must not change after it has been read. A job is therefore read only when it has no
 * pending writes, only one read runs at a time, and a read is ignored for a job that was added
 * again in the meantime.
 */
final class JobRecovery {
  /** The delay before a read, and before a failed read is retried. */
  private static final Duration DELAY = Duration.ofSeconds(1);

  /** The number of jobs awaiting recovery at which new submissions are rejected. */
  private static final int MAX_JOBS = 10_000;

  private final Map<JobId, Reason> jobs = new LinkedHashMap<>();

  /** The jobs for which the read in progress is still valid. */
  private final Set<JobId> requested = new LinkedHashSet<>();

  private boolean isReading;
  private Optional<Instant> next = Optional.empty();

  /** The reason why a job awaits recovery. */
  enum Reason {
    /** An entry may not have been stored, or the job may belong to another requester. */
    SUSPENDED,
    /** The store rejected the job's latest award because of the queue's rules. */
    REFUSED,
    /** The job's state machine failed because of a bug, so the job must fail. */
    FAULTED,
    /** The job's stored data is corrupt, so the job must fail. */
    DAMAGED;

    boolean endsJob() {
      return this == FAULTED || this == DAMAGED;
    }
  }

  /** Adds a job whose history must be reloaded. */
  void add(JobId job, Reason reason, Instant now) {
    jobs.put(job, reason);
    requested.remove(job);
    // After a bug or a rejected award the store is healthy, so the read needs no delay.
    Instant at = reason.endsJob() || reason == Reason.REFUSED ? now : now.plus(DELAY);
    next = Optional.of(next.filter(at::isAfter).orElse(at));
  }

  /** Removes a job that no longer needs recovery. */
  void remove(JobId job) {
    jobs.remove(job);
    requested.remove(job);
  }

  boolean has(JobId job) {
    return jobs.containsKey(job);
  }

  boolean isFull() {
    return jobs.size() >= MAX_JOBS;
  }

  /**
   * Begins a read if one is due.
   *
   * @param isReadable whether the history of a job can be read now
   * @return the jobs to read; empty if no read begins
   */
  Set<JobId> beginRead(Instant now, Predicate<JobId> isReadable) {
    if (nextDeadline().filter(at -> !now.isBefore(at)).isEmpty()) {
      return new LinkedHashSet<>();
    }
    jobs.keySet().stream().filter(isReadable).forEach(requested::add);
    isReading = !requested.isEmpty();
    next = isReading ? Optional.empty() : afterDelay(now);
    return new LinkedHashSet<>(requested);
  }

  /**
   * Completes a successful read. Removes and returns the jobs for which it is still valid, oldest
   * first.
   */
  Map<JobId, Reason> finishRead(Instant now) {
    Map<JobId, Reason> read = new LinkedHashMap<>(jobs);
    read.keySet().retainAll(requested);
    jobs.keySet().removeAll(requested);
    endRead(now);
    return read;
  }

  /**
   * Ends the current read, whether or not it succeeded, and schedules the next one if jobs remain.
   */
  void endRead(Instant now) {
    isReading = false;
    requested.clear();
    next = afterDelay(now);
  }

  private Optional<Instant> afterDelay(Instant now) {
    return jobs.isEmpty() ? Optional.empty() : Optional.of(now.plus(DELAY));
  }

  Optional<Instant> nextDeadline() {
    return isReading ? Optional.empty() : next;
  }
}
