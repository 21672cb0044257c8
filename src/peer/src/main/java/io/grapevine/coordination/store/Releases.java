package io.grapevine.coordination.store;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Releases finished jobs for a client, and explains each refusal. Methods block on the store. */
public record Releases(CoordinationService service) {
  /** Releases a job. Returns a message for the client if that is refused. */
  public Optional<String> release(Job job) {
    return Optional.ofNullable(releaseAll(List.of(job)).get(job.id()));
  }

  /**
   * Releases jobs in one transaction, and returns a message for the client for each job that was
   * skipped.
   */
  public Map<JobId, String> releaseAll(List<Job> jobs) {
    Map<JobId, String> skipped = new HashMap<>();
    jobs.forEach(job -> refusal(job).ifPresent(message -> skipped.put(job.id(), message)));
    List<JobId> released =
        jobs.stream().map(Job::id).filter(id -> !skipped.containsKey(id)).toList();
    if (!released.isEmpty()) {
      service.release(released);
    }
    return skipped;
  }

  private static Optional<String> refusal(Job job) {
    if (job.spec().parent() != null) {
      return Optional.of(
          "The job is a child of %s. Release the root job of its tree instead."
              .formatted(job.spec().parent()));
    }
    return job.status().isFinal()
        ? Optional.empty()
        : Optional.of(
            "The job is %s. Only a finished job can be released.".formatted(job.status()));
  }
}
