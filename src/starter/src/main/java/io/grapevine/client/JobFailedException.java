package io.grapevine.client;

/** Thrown when a job did not succeed because it failed, expired, or was refused or cancelled. */
public final class JobFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient JobInfo job;

  public JobFailedException(JobInfo job) {
    this(job, "");
  }

  /** Creates an exception with details appended to its message, such as which child job failed. */
  public JobFailedException(JobInfo job, String details) {
    super(
        "Job %s ended as %s: %s%s"
            .formatted(job.id(), job.status(), job.failure().orElse(""), details));
    this.job = job;
  }

  /** The job with its status, its failure and its attempts. */
  public JobInfo job() {
    return job;
  }
}
