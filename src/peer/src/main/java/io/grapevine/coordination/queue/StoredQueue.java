package io.grapevine.coordination.queue;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A read-only view of the queue in the store, for clients, quotas and metrics. Counts cover all
 * requesters on the store, and may be a few seconds stale. Thread-safe.
 */
public interface StoredQueue {

  /** Maximum number of idempotency keys per client that are retained for a full day. */
  long MAX_KEYS = 5_000_000;

  /** The reasons why a job waits in the store, in the order in which a job passes through them. */
  enum Reason {
    /** A job listed in its {@code after} option has not succeeded yet. */
    PREDECESSOR,
    /** The job's {@code runAt} time has not been reached, or its retry backoff has not elapsed. */
    TIME,
    /** Other jobs currently hold its concurrency key. */
    KEY,
    /** The job is due, but no requester has had a slot for it yet. */
    WORKER,
    /** The job is a parent with unfinished children. */
    CHILDREN
  }

  /**
   * Why a job is waiting in the store.
   *
   * @param dueAt the time at which the job becomes due, if the reason is {@code TIME}
   * @param predecessors the predecessors that are still unfinished
   */
  record Wait(Reason reason, long lane, Instant dueAt, List<JobId> predecessors) {}

  /** A number of jobs and the total size of their payloads in bytes, excluding files. */
  record Size(long jobs, long bytes) {
    public static final Size ZERO = new Size(0, 0);

    public Size plus(Size other) {
      return new Size(jobs + other.jobs, bytes + other.bytes);
    }

    public Size minus(Size other) {
      return new Size(jobs - other.jobs, bytes - other.bytes);
    }
  }

  /**
   * The jobs of one type that are due and have no worker.
   *
   * @param since when the oldest of them became due
   */
  record Due(long jobs, Instant since) {
    public Due plus(Due other) {
      return new Due(jobs + other.jobs, min(since, other.since));
    }
  }

  /**
   * Returns why a job is waiting in the store, or empty if it is claimed or finished. Blocks on the
   * store.
   */
  Optional<Wait> waitOf(JobId job);

  /** The number and size of all unfinished jobs. */
  Size size();

  /** One client's part of {@link #size}. */
  Size size(String client);

  /** The number of jobs that are not due yet. */
  long scheduled();

  /** The jobs that are waiting for a worker, by work type. */
  Map<WorkType, Due> due();

  /** The number of idempotency keys stored for a client. May be up to a minute stale. */
  long keys(String client);

  /**
   * The number of dead jobs that this peer has deleted before their retention period ended, because
   * there were too many.
   */
  long deadJobsDeletedEarly();

  /** Like {@link #deadJobsDeletedEarly}, for jobs with unreleased results. */
  long resultsDeletedEarly();
}
