package io.grapevine.coordination.store;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Deletes finished jobs for a client, and explains each refusal. A job and its {@linkplain Retries
 * retries} share children, so they are deleted as one, by the id of the latest. Methods block on
 * the store.
 */
public record Deletions(JobReader store, CoordinationService service) {
  /** Deletes a job. Returns a message for the client if that is refused. */
  public Optional<String> delete(Job job) {
    return service.delete(List.of(job.id())).isEmpty() ? refusal(job) : Optional.empty();
  }

  /**
   * Deletes the jobs that a filter has selected. A cancelled retry is skipped, because a client
   * that tidies up cancelled jobs does not expect to lose the results of the earlier ones.
   *
   * @return a message for the client for each job that was skipped
   */
  public Map<JobId, String> deleteSelected(List<Job> jobs) {
    Set<JobId> deleted =
        service.delete(jobs.stream().filter(job -> !isCancelledRetry(job)).map(Job::id).toList());
    Map<JobId, String> skipped = new HashMap<>();
    for (Job job : jobs) {
      if (deleted.contains(job.id())) {
        continue;
      }
      if (isCancelledRetry(job)) {
        skipped.put(
            job.id(),
            "The job is a cancelled retry. To delete it together with the jobs that it repeats, delete %s by its id."
                .formatted(store.series().latest(job.id())));
      } else {
        refusal(job).ifPresent(message -> skipped.put(job.id(), message));
      }
    }
    return skipped;
  }

  private static boolean isCancelledRetry(Job job) {
    return job.status() == JobStatus.CANCELLED
        && job.spec().options().retryOf() != null
        && job.spec().parent() == null;
  }

  /** Explains why a job was not deleted. Returns empty if another call has deleted it meanwhile. */
  private Optional<String> refusal(Job job) {
    // This reads the row, because the cache learns of a deletion only after its commit.
    return store.findAll(List.of(job.id())).stream().findFirst().map(_ -> reason(job));
  }

  private String reason(Job job) {
    if (job.spec().parent() != null) {
      return "The job is a child of %s, and is deleted together with its parent."
          .formatted(job.spec().parent());
    }
    if (!job.status().isFinal()) {
      return "The job is %s. Cancel it first.".formatted(job.status());
    }
    JobId latest = store.series().latest(job.id());
    return latest.equals(job.id())
        ? "Another job or transaction still needs this job. Try again when that has ended."
        : "The job has been retried, and is deleted together with its latest retry, %s."
            .formatted(latest);
  }
}
