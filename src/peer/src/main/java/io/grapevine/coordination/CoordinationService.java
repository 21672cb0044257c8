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
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The operations that a peer offers to its clients. It is thread-safe, and a method blocks only if
 * its description says so.
 */
public interface CoordinationService {

  /** Submits a job, and waits until it is in the store. An accepted job survives a crash. */
  Submission submit(JobRequest request);

  /**
   * Submits jobs in one commit, and waits until they are in the store.
   *
   * @param requests 1 to {@value BulkSubmission#MAX_JOBS} jobs of one client. The idempotency key
   *     of the first one covers them all
   */
  BulkSubmission submitAll(List<JobRequest> requests);

  /**
   * Stores a file, to which the client's jobs may refer for an hour. Waits for the store.
   *
   * @return why it is refused; empty if it is stored
   */
  Optional<Submission> upload(String client, Blob file);

  /** Counts a refusal for an upload that has found no room, and so never became a submission. */
  default void recordUploadWithoutRoom() {}

  /** Why a payload of so many bytes can never be accepted; empty if it can. */
  default Optional<Submission> refusalOfSize(long bytes) {
    return Optional.empty();
  }

  /** See {@code JobStore.release}. */
  void release(JobId job);

  /** What a job waits for; empty if it has a worker, or is not an unfinished job of this peer. */
  Optional<WaitReason> waitReason(JobId id);

  /**
   * Cancels a job, and waits until that is durable, so that no restart runs it again. It has no
   * effect on a job that is over.
   *
   * @return the job as it was before; empty if there is no such job
   * @throws StoreAccessException if the cancellation is not durable after some seconds. Unless this
   *     process ends, the job is still cancelled as soon as the store works.
   */
  Optional<Cancellation> cancel(JobId id, String reason);

  /**
   * Cancels jobs, and waits until that is durable. Their outcomes follow shortly.
   *
   * @throws StoreAccessException if the cancellations are not durable after some seconds
   */
  void cancelAll(List<JobSpec> jobs, String reason);

  /** The payload as clients see it, with its secrets masked; empty if there is no such job. */
  Optional<Content> payload(JobId id);

  /**
   * Calls the consumer for each new entry in the job's history. The consumer must not block. If
   * another requester on the same database runs the job, entries before the latest may be skipped.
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
   * Waits until the job is over, also if another peer on the same database runs it.
   *
   * @param limit the longest wait
   * @return the state of the job then; empty if there is no such job
   * @throws InterruptedException if the caller is interrupted
   */
  Optional<Job> await(JobId id, Duration limit) throws InterruptedException;

  /**
   * Begins, changes or ends the {@code MachinePause} of this machine, and waits until that is
   * durable.
   *
   * @param length the length of the pause from now, at most {@code MachinePause.MAX_LENGTH}; zero
   *     ends the pause
   * @return the number of jobs that ran here at that moment
   */
  int pause(Duration length) throws IOException;

  /**
   * Per-minute statistics for the last hour, oldest first. Minutes in which this process did not
   * run are omitted.
   */
  List<Activity> activity();

  /** The known peers, this one included, in the order of their ids. */
  List<KnownPeer> workers();

  /**
   * The workers to which this requester gives only trial jobs of a type. Waits a second at most.
   */
  Set<Quarantine> quarantines();

  /** The connections of this peer. */
  NetworkSnapshot network();

  /** Ends a watch. Closing twice is harmless. */
  interface Watch extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * The answer to a cancellation.
   *
   * @param tooLate whether the job was over already
   */
  record Cancellation(Job job, boolean tooLate) {}

  /**
   * Ends the delay of a job, or the pause before its next attempt. It still waits for predecessors,
   * its key and a worker.
   */
  void runNow(JobId id);

  /**
   * Deletes finished jobs with their children, payloads, results and logs, except those whose
   * result a successor still needs. Returns the ids of the deleted ones.
   */
  Set<JobId> delete(List<JobId> ids);

  /** Explains to a client why {@link #delete} has left a job. */
  static String whyNotDeleted(Job job) {
    if (job.spec().parent() != null) {
      return "The job is a child of %s, and is deleted with it.".formatted(job.spec().parent());
    }
    return job.status().isFinal()
        ? "Another job still needs this one. Delete it when that job has ended."
        : "The job is %s. Cancel it first.".formatted(job.status());
  }

  /** The time, by the clock that all requesters on this store share. */
  Instant now();
}
