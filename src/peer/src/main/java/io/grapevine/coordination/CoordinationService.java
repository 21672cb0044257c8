package io.grapevine.coordination;

import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WaitReason;
import io.grapevine.job.data.Blob;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The operations that a peer offers to its clients. Implementations are thread-safe, and methods do
 * not block unless documented otherwise.
 */
public interface CoordinationService {

  /** Submits a job, and waits until it is in the store. An accepted job survives a crash. */
  Submission submit(JobRequest request);

  /**
   * Submits jobs in one commit, and waits until they are in the store.
   *
   * @param requests 1 to {@value BulkSubmission#MAX_JOBS} jobs from the same client. The first
   *     request's idempotency key applies to the whole call
   */
  BulkSubmission submitAll(List<JobRequest> requests);

  /**
   * Stores a file that the client's jobs can reference for the next hour. Blocks on the store.
   *
   * @return the refusal, or empty if the file was stored
   */
  Optional<Submission> upload(String client, Blob file);

  /** Records in the metrics that an upload was rejected because the disk is full or failing. */
  default void recordUploadRejectedForDiskSpace() {}

  /** Returns a refusal if a payload of the given size exceeds this peer's limits, or else empty. */
  default Optional<Submission> refusalOfSize(long bytes) {
    return Optional.empty();
  }

  /** See {@code JobStore.release}. */
  void release(List<JobId> jobs);

  /**
   * Returns the reason why a job is waiting, or empty if it has a worker or is not an unfinished
   * job of this peer.
   */
  Optional<WaitReason> waitReason(JobId id);

  /**
   * Cancels a job and blocks until the cancellation is durable, so that a restart cannot run the
   * job again. Has no effect on a finished job.
   *
   * @return the job's state before the cancellation, or empty if there is no such job
   * @throws StoreAccessException if the cancellation is not durable within a few seconds. The job
   *     is still cancelled once the store recovers, unless this process exits first.
   */
  Optional<Cancellation> cancel(JobId id, String reason);

  /**
   * Cancels jobs and blocks until the cancellations are durable. The outcomes are recorded
   * asynchronously.
   *
   * @throws StoreAccessException if the cancellations are not durable within a few seconds
   */
  void cancelAll(List<JobSpec> jobs, String reason);

  /** The payload as clients see it, with its secrets masked; empty if there is no such job. */
  Optional<Content> payload(JobId id);

  /**
   * Calls the consumer for each new entry in the job's history. The consumer must not block. If
   * another requester on the same database is running the job, entries before the latest may be
   * skipped.
   *
   * @return a handle to close when no more entries are needed
   */
  Watch watch(JobId id, Consumer<JobEvent> consumer);

  /**
   * Calls the consumer for each new history entry of any job that this peer runs. The consumer runs
   * on the event loop and must not block.
   *
   * @return a handle to close when no more entries are needed
   */
  Watch watchAll(Consumer<JobEvent> consumer);

  /**
   * Waits for the job to finish, even if another peer on the same database is running it.
   *
   * @param limit the maximum time to wait
   * @return the job's state when the wait ends, or empty if there is no such job
   * @throws InterruptedException if the caller is interrupted
   */
  default Optional<Job> await(JobId id, Duration limit) throws InterruptedException {
    return await(id, limit, () -> false);
  }

  /**
   * Like {@link #await(JobId, Duration)}, but ends early if the caller has lost interest.
   *
   * @param isAbandoned polled on the calling thread, twice a second
   */
  Optional<Job> await(JobId id, Duration limit, BooleanSupplier isAbandoned)
      throws InterruptedException;

  /**
   * Like {@link #await(JobId, Duration, BooleanSupplier)}, but waits until any of the given
   * distinct jobs has finished or is missing.
   */
  void awaitAny(List<JobId> ids, Duration limit, BooleanSupplier isAbandoned)
      throws InterruptedException;

  /**
   * Per-minute statistics for the last hour, oldest first. Minutes in which this process was not
   * running are omitted.
   */
  List<Activity> activity();

  /** The known peers, including this one, sorted by id. */
  List<KnownPeer> workers();

  /**
   * Returns the quarantined workers, which get only trial jobs of the affected work type. Blocks
   * for at most one second.
   */
  Set<Quarantine> quarantines();

  /** The connections of this peer. */
  NetworkSnapshot network();

  /** A handle for unsubscribing from job events. Closing is idempotent. */
  interface Watch extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * The result of a cancellation.
   *
   * @param tooLate whether the job had already finished
   */
  record Cancellation(Job job, boolean tooLate) {}

  /**
   * Skips a job's remaining delay or retry backoff. The job still waits for its predecessors, its
   * concurrency key and a worker.
   */
  void runNow(JobId id);

  /**
   * Deletes finished jobs with their children, payloads, results and logs, and with the jobs that
   * they retry. Skips a child, a job that has a retry, and a job that an unfinished one names in
   * {@code payloadFrom}.
   *
   * @return the ids of the deleted jobs, without children
   */
  Set<JobId> delete(List<JobId> ids);

  /** The current time, according to the clock that all requesters on this store share. */
  Instant now();
}
