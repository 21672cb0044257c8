package io.grapevine.client;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;

/** A job has ended without a result: it failed, was refused or cancelled, or has expired. */
public final class JobFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient Outcome outcome;

  /** Creates the exception for an outcome other than {@link JobStatus#SUCCEEDED}. */
  public JobFailedException(Outcome outcome) {
    super(
        "Job %s ended as %s: %s"
            .formatted(
                outcome.job(), outcome.status(), requireNonNull(outcome.failure()).detail()));
    this.outcome = outcome;
  }

  public JobId job() {
    return outcome.job();
  }

  /** Returns {@code FAILED}, {@code REFUSED}, {@code CANCELLED} or {@code EXPIRED}. */
  public JobStatus status() {
    return outcome.status();
  }

  /** Returns the cause: a code, a text for people, and whether a new job might succeed. */
  public Failure failure() {
    return requireNonNull(outcome.failure());
  }
}
