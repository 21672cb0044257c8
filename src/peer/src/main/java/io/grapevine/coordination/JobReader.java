package io.grapevine.coordination;

import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The part of the {@link JobStore} that clients read. Its methods may wait for the disk. */
public interface JobReader {
  /**
   * The current state of a job. When the job is over, the bytes of its payload may be missing, but
   * not their media type and digest.
   */
  Optional<Job> find(JobId id);

  /** Those of these jobs that are stored, in any order. */
  default Collection<Job> findAll(List<JobId> ids) {
    return ids.stream().flatMap(id -> find(id).stream()).toList();
  }

  /** Those of these jobs that exist and have no outcome yet. */
  default Set<JobId> unfinishedAmong(List<JobId> ids) {
    return findAll(ids).stream()
        .filter(job -> !job.status().isFinal())
        .map(Job::id)
        .collect(Collectors.toSet());
  }

  /** The jobs that wait in the store. */
  default StoredQueue queue() {
    return StoredQueue.NONE;
  }

  /** The children of jobs and batches. */
  default JobTrees trees() {
    return JobTrees.NONE;
  }

  /** The logs of the attempts. */
  default JobLogs logs() {
    return JobLogs.NONE;
  }

  /** The job that retries the given job; empty if it has not been retried. */
  default Optional<JobId> retriedBy(JobId id) {
    return Optional.empty();
  }

  /** Gives access to the jobs that other requesters run on this store. */
  default SharedStore shared() {
    return SharedStore.NONE;
  }

  /** Up to a hundred of the stored jobs and batches that this requester has to finish. */
  default List<JobId> open() {
    return List.of();
  }

  /** The bytes of a client's payloads and results that retention may not delete yet. */
  default long bytesStoredBy(String client) {
    return 0;
  }

  /** The history, the oldest entry first; empty if there is no such job. */
  List<JobEvent> history(JobId id);

  /** The result; empty if there is none. The bytes of a large one are read when they are needed. */
  Optional<Content> result(JobId id);

  /** The status of the job's callback; empty if it has none. */
  default Optional<CallbackStatus> callbackStatus(Job job) {
    return Optional.empty();
  }

  /** Jobs that meet the conditions; payloads are as in {@link #find}. */
  JobPage list(JobQuery query);
}
