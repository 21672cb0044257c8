package io.grapevine.testing;

import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.store.AttemptLogs;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.coordination.store.JobHead;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.coordination.store.JobSeries;
import io.grapevine.coordination.store.SharedStore;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** A base for doubles of {@link JobReader}, with the answers of an empty store. */
public interface StubJobReader extends JobReader {
  @Override
  default Collection<Job> findAll(List<JobId> ids) {
    return ids.stream().flatMap(id -> find(id).stream()).toList();
  }

  @Override
  default List<List<JobId>> pagesOf(List<JobId> ids) {
    return ids.isEmpty() ? List.of() : List.of(ids);
  }

  @Override
  default Set<JobId> unfinishedAmong(List<JobId> ids) {
    return findAll(ids).stream()
        .filter(job -> !job.status().isFinal())
        .map(Job::id)
        .collect(Collectors.toSet());
  }

  @Override
  default List<JobHead> heads(List<JobId> ids) {
    return findAll(ids).stream()
        .map(
            it ->
                new JobHead(
                    it.id(), it.spec().client(), it.spec().parent(), it.status(), false, 0, 0))
        .toList();
  }

  @Override
  default Map<JobId, Content> plainResults(List<JobId> ids) {
    return Map.of();
  }

  @Override
  default StoredQueue queue() {
    return new StubStoredQueue() {};
  }

  @Override
  default JobTrees trees() {
    return new StubJobTrees() {};
  }

  @Override
  default JobFiles files() {
    return new StubJobFiles() {};
  }

  @Override
  default AttemptLogs logs() {
    return new StubJobLogs() {};
  }

  @Override
  default JobSeries series() {
    return new JobSeries() {
      @Override
      public JobId latest(JobId job) {
        return job;
      }

      @Override
      public int countRetries(JobId job) {
        return 0;
      }

      @Override
      public Set<JobId> metPredecessors(JobId job) {
        return Set.of();
      }

      @Override
      public boolean hasUnusableList(JobId job) {
        return false;
      }

      @Override
      public Optional<JobId> findRepeatedAtMostOnce(JobId job) {
        return Optional.empty();
      }
    };
  }

  @Override
  default Optional<JobId> retriedBy(JobId id) {
    return Optional.empty();
  }

  @Override
  default SharedStore shared() {
    return SharedStore.NONE;
  }

  @Override
  default long bytesStoredBy(String client) {
    return 0;
  }

  @Override
  default Optional<CallbackStatus> callbackStatus(Job job) {
    return Optional.empty();
  }
}
