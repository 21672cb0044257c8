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
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The read-only part of the {@link JobStore}. Its methods may block on disk I/O. */
public interface JobReader {
  /**
   * Returns a job's current state. For a finished job, the payload's bytes may be missing, but its
   * media type and digest are always present.
   */
  Optional<Job> find(JobId id);

  /**
   * Returns the stored jobs with the given ids, in no particular order. Unknown ids are skipped.
   * The ids must be one {@linkplain #pagesOf page}.
   */
  Collection<Job> findAll(List<JobId> ids);

  /** Splits ids, in their order, into pages whose jobs take a few megabytes at most. */
  List<List<JobId>> pagesOf(List<JobId> ids);

  /** Returns the subset of the given ids whose jobs exist and have no outcome yet. */
  Set<JobId> unfinishedAmong(List<JobId> ids);

  /** Returns the heads of the stored jobs among the given distinct ids, in no particular order. */
  List<JobHead> heads(List<JobId> ids);

  /**
   * Returns the results of distinct jobs that {@linkplain JobHead#hasPlainResult have a plain one},
   * in one query. Deleted jobs are skipped.
   */
  Map<JobId, Content> plainResults(List<JobId> ids);

  /** The jobs that are waiting in the store. */
  StoredQueue queue();

  /** The children of jobs and batches. */
  JobTrees trees();

  /** The files of jobs and clients. */
  JobFiles files();

  /** Decides which job trees may proceed when disk space is low. */
  default TreeOrder treeOrder() {
    return TreeOrder.NONE;
  }

  /** The logs of the attempts. */
  AttemptLogs logs();

  /** The job that retries the given job; empty if it has not been retried. */
  Optional<JobId> retriedBy(JobId id);

  /** The series that jobs form with their retries. */
  JobSeries series();

  /** Gives access to the jobs that other requesters run on this store. */
  SharedStore shared();

  /** The total size of a client's uploads, and of the payloads and files of its unfinished jobs. */
  long bytesStoredBy(String client);

  /** Returns a job's history, oldest entry first; empty if there is no such job. */
  List<JobEvent> history(JobId id);

  /**
   * The payload as it was submitted, secrets included; empty if there is no such job. Clients get
   * {@link CoordinationService#payload} instead.
   */
  Optional<Content> payload(JobId id);

  /** Returns a job's result, or empty if there is none. Large results are loaded lazily. */
  Optional<Content> result(JobId id);

  /** The status of the job's callback; empty if it has none. */
  Optional<CallbackStatus> callbackStatus(Job job);

  /**
   * Returns a page of the jobs that match the query. It ends before the query's limit if the jobs
   * are large. As with {@link #find}, payload bytes may be missing.
   */
  JobPage list(JobQuery query);
}
