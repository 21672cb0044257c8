package io.grapevine.client;

/** A job has not succeeded: it failed, was refused or cancelled, or has expired. */
public final class JobFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient JobInfo job;

  public JobFailedException(JobInfo job) {
    this(job, "");
  }

  /** An exception with further lines, such as those about the failed part of a tree. */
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
