package io.grapevine.coordination.queue;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Port: what clients, quotas and meters read of the queue in the store. The counts are those of all
 * requesters on the store, and may be some seconds old. Safe for use by many threads.
 */
public interface StoredQueue {

  /** So many idempotency keys of one client are kept for a whole day. */
  long MAX_KEYS = 5_000_000;

  /** What keeps a job in the store, in the order in which a job passes through these reasons. */
  enum Reason {
    /** A job that it names in {@code after} has not succeeded yet. */
    PREDECESSOR,
    /** Its {@code runAt} has not come, or the pause after a failed attempt is not over. */
    TIME,
    /** Other jobs currently hold its concurrency key. */
    KEY,
    /** It is due, and no requester has had a slot for it yet. */
    WORKER,
    /** It is a parent whose children have not all ended. */
    CHILDREN
  }

  /**
   * Why a job waits in the store.
   *
   * @param dueAt when a job that waits for its time is due
   * @param predecessors the predecessors that are still unfinished
   */
  record Wait(Reason reason, long lane, Instant dueAt, List<JobId> predecessors) {}

  /** A number of jobs, and the bytes of their payloads without the files. */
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
   * Why a job waits in the store; empty if a requester has it, or it is over. Waits for the store.
   */
  Optional<Wait> waitOf(JobId job);

  /** The unfinished jobs. */
  Size size();

  /** One client's part of {@link #size}. */
  Size size(String client);

  /** The number of jobs that are not due yet. */
  long scheduled();

  /** The jobs that wait for a worker, by their type. */
  Map<WorkType, Due> due();

  /** The number of a client's idempotency keys, as it was up to a minute ago. */
  long keys(String client);

  /** How many dead jobs this peer has deleted before their time, because there were too many. */
  long deadJobsDeletedEarly();
}
