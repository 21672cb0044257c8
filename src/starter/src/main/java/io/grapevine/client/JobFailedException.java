package io.grapevine.client;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A job has not succeeded: it failed, was refused or cancelled, or has expired. */
public final class JobFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient Outcome outcome;
  private final transient @Nullable JobResult result;

  /**
   * Creates the exception for an outcome other than {@link JobStatus#SUCCEEDED}.
   *
   * @param result that reports the failure; absent if the job has none
   */
  public JobFailedException(Outcome outcome, @Nullable JobResult result) {
    super(
        "Job %s ended as %s: %s"
            .formatted(
                outcome.job(), outcome.status(), requireNonNull(outcome.failure()).detail()));
    this.outcome = outcome;
    this.result = result;
  }

  /**
   * Returns the result that {@linkplain io.grapevine.work.WorkResult#asFailure reports the
   * failure}; empty if no worker has finished the work.
   */
  public Optional<JobResult> result() {
    return Optional.ofNullable(result);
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
