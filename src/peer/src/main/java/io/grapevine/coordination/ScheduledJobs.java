package io.grapevine.coordination;

import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Port: the jobs that wait in the store because they are not due yet. They belong to no requester,
 * and the first one that finds them due runs them. The defaults are those of a store that has none.
 * Safe for use by many threads.
 */
public interface ScheduledJobs {
  /** For a store without scheduled jobs. */
  ScheduledJobs NONE = new ScheduledJobs() {};

  /** What keeps a job in the store, in the order in which a job passes through these reasons. */
  enum Reason {
    /** A job that it names in {@code after} has not succeeded yet. */
    PREDECESSOR,
    /** Its {@code runAt} has not come, or its backoff is not over. */
    TIME,
    /** Other jobs currently hold its concurrency key. */
    KEY,
    /** It is due, but many jobs of its kind wait for workers already. */
    ROOM
  }

  /**
   * Why a job is scheduled.
   *
   * @param dueAt the time before which it does not start
   * @param predecessors those that are still unfinished
   */
  record Hold(Reason reason, Instant dueAt, List<JobId> predecessors) {}

  /** Why a job is scheduled; empty if it is not. Waits for the store. */
  default Optional<Hold> hold(JobId job) {
    return Optional.empty();
  }

  /** A stored cancellation of this job; empty if there is none. Waits for the store. */
  default Optional<CancelRequested> cancellation(JobId job) {
    return Optional.empty();
  }

  /** The number of scheduled jobs. Changes by other requesters appear after a few seconds. */
  default long count() {
    return 0;
  }

  /** The number of scheduled jobs of one client. */
  default long count(String client) {
    return 0;
  }

  /**
   * The number of due jobs of each type that wait only for space in the queue. It may be a few
   * seconds old.
   */
  default Map<WorkType, Long> dueByType() {
    return Map.of();
  }
}
