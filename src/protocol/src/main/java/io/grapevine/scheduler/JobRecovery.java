package io.grapevine.scheduler;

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
 * Jobs that wait until the scheduler has read their histories from the store. This is the only
 * place where it is unknown what the store has of a job: a write that failed may have been
 * committed all the same. A write that is merely slow leaves no such doubt, because it has no
 * timeout and its job waits for the answer.
 *
 * <p>A history must not change after it was read. So a job is read only when all its writes are
 * answered, there is one read at a time, and a read does not count for a job that was added again
 * in the meantime.
 */
final class JobRecovery {
  /** The delay before a read, and before a failed one is repeated. */
  private static final Duration DELAY = Duration.ofSeconds(1);

  /** New submissions are rejected while this many jobs await recovery. */
  private static final int MAX_JOBS = 10_000;

  private final Map<JobId, Reason> jobs = new LinkedHashMap<>();

  /** The jobs for which the read in progress is still valid. */
  private final Set<JobId> requested = new LinkedHashSet<>();

  private boolean isReading;
  private Optional<Instant> next = Optional.empty();

  /** Why a job waits. */
  enum Reason {
    /**
     * An entry or the submission may not have been stored, or the job may belong to another
     * requester.
     */
    SUSPENDED,
    /** The rules of its queue did not allow its latest award. */
    REFUSED,
    /** Its state machine failed because of a defect, and the job has to end. */
    FAULTED,
    /** Bytes that it needs are damaged in the store, and the job has to end. */
    DAMAGED;

    boolean endsJob() {
      return this == FAULTED || this == DAMAGED;
    }
  }

  /** Lets a job wait until its history is read. */
  void add(JobId job, Reason reason, Instant now) {
    jobs.put(job, reason);
    requested.remove(job);
    // After a defect or a refusal the store works, so there is no reason to wait.
    Instant at = reason.endsJob() || reason == Reason.REFUSED ? now : now.plus(DELAY);
    next = Optional.of(next.filter(at::isAfter).orElse(at));
  }

  /** Ends the wait of a job that continues for another reason. */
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
      return Set.of();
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

  /** The read is over, perhaps without an answer. Schedules the next one if jobs are left. */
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
