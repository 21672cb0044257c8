package io.grapevine.client;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A job has not succeeded: it failed, was refused or cancelled, or has expired. */
public final class JobFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient JobInfo job;
  private final transient @Nullable JobResult result;

  /**
   * @param result that reports the failure; absent if the job has none
   */
  public JobFailedException(JobInfo job, @Nullable JobResult result) {
    super("Job %s ended as %s: %s".formatted(job.id(), job.status(), job.failure().orElse("")));
    this.job = job;
    this.result = result;
  }

  /** The job with its status, its failure and its attempts. */
  public JobInfo job() {
    return job;
  }

  /**
   * The result of work that ran to its end and reported a failure, as a command does by its exit
   * code.
   */
  public Optional<JobResult> result() {
    return Optional.ofNullable(result);
  }
}
