package io.grapevine.coordination.store;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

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
    return releaseEligible(
        jobs.stream().map(it -> new Candidate(it.id(), it.spec().parent(), it.status())).toList());
  }

  /** Like {@link #releaseAll}, for jobs whose histories have not been read. */
  public Map<JobId, String> releaseHeads(List<JobHead> jobs) {
    return releaseEligible(
        jobs.stream().map(it -> new Candidate(it.id(), it.parent(), it.status())).toList());
  }

  private Map<JobId, String> releaseEligible(List<Candidate> jobs) {
    Map<JobId, String> skipped = new HashMap<>();
    jobs.forEach(job -> job.refusal().ifPresent(message -> skipped.put(job.id(), message)));
    List<JobId> released =
        jobs.stream().map(Candidate::id).filter(id -> !skipped.containsKey(id)).toList();
    if (!released.isEmpty()) {
      service.release(released);
    }
    return skipped;
  }

  private record Candidate(JobId id, @Nullable JobId parent, JobStatus status) {
    Optional<String> refusal() {
      if (parent != null) {
        return Optional.of(
            "The job is a child of %s. Release the root job of its tree instead."
                .formatted(parent));
      }
      return status.isFinal()
          ? Optional.empty()
          : Optional.of("The job is %s. Only a finished job can be released.".formatted(status));
    }
  }
}
