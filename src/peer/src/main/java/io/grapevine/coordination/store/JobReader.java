package io.grapevine.coordination.store;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.coordination.tree.TreeOrder;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The part of the {@link JobStore} that clients read. Its methods may wait for the disk. */
public interface JobReader {
  /**
   * The current state of a job. When the job is over, the bytes of its payload may be missing, but
   * not their media type and digest.
   */
  Optional<Job> find(JobId id);

  /** Those of these jobs that are stored, in any order. */
  Collection<Job> findAll(List<JobId> ids);

  /** Those of these jobs that exist and have no outcome yet. */
  Set<JobId> unfinishedAmong(List<JobId> ids);

  /** The jobs that wait in the store. */
  StoredQueue queue();

  /** The children of jobs and batches. */
  JobTrees trees();

  /** The files of jobs and clients. */
  JobFiles files();

  /** The order of split jobs on a full disk. */
  default TreeOrder treeOrder() {
    return TreeOrder.NONE;
  }

  /** The logs of the attempts. */
  AttemptLogs logs();

  /** The job that retries the given job; empty if it has not been retried. */
  Optional<JobId> retriedBy(JobId id);

  /** Whether a job was cancelled because a predecessor has ended without success. */
  boolean isCancelledByPredecessor(JobId id);

  /** Gives access to the jobs that other requesters run on this store. */
  SharedStore shared();

  /** Up to a hundred of the stored jobs and batches that this requester has to finish. */
  List<JobId> open();

  /** The bytes of a client's payloads and results that retention may not delete yet. */
  long bytesStoredBy(String client);

  /** The history, the oldest entry first; empty if there is no such job. */
  List<JobEvent> history(JobId id);

  /**
   * The payload as it was submitted, secrets included; empty if there is no such job. Clients get
   * {@link CoordinationService#payload} instead.
   */
  Optional<Content> payload(JobId id);

  /** The result; empty if there is none. The bytes of a large one are read when they are needed. */
  Optional<Content> result(JobId id);

  /** The status of the job's callback; empty if it has none. */
  Optional<CallbackStatus> callbackStatus(Job job);

  /** Jobs that meet the conditions; payloads are as in {@link #find}. */
  JobPage list(JobQuery query);
}
