package io.grapevine.work;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import java.io.IOException;
import java.time.Duration;

/**
 * Thrown by a handler to fail an attempt. The detail is shown to the client, so it should say what
 * happened and what to do, and must not contain secrets.
 *
 * <p>The exception is unchecked, because Spring does not roll a transaction back on a checked
 * exception.
 */
public final class WorkFailedException extends RuntimeException {
  private Failure failure;

  /** Creates an exception for a failure that the static factory methods cannot express. */
  public WorkFailedException(Failure failure) {
    super(failure.detail());
    this.failure = failure;
  }

  /** The payload is invalid. The job fails without being retried. */
  public static WorkFailedException badInput(String detail) {
    return new WorkFailedException(Failure.permanent(FailureCode.INPUT_REJECTED, detail));
  }

  /** The work failed and would fail on every worker. The job is not retried. */
  public static WorkFailedException permanent(String detail) {
    return new WorkFailedException(Failure.permanent(FailureCode.WORK_FAILED, detail));
  }

  /** The work failed, but may succeed on another worker or later. */
  public static WorkFailedException retryable(String detail) {
    return new WorkFailedException(Failure.transientFailure(FailureCode.WORK_FAILED, detail));
  }

  /**
   * This worker cannot reach a resource that the job needs, but another worker might. This has
   * little effect on the worker's reputation.
   */
  public static WorkFailedException unreachable(String detail) {
    return new WorkFailedException(Failure.transientFailure(FailureCode.UNREACHABLE, detail));
  }

  /**
   * The work did not start, because a service that all such jobs depend on applied a rate limit,
   * for example with HTTP status 429. This does not use up an attempt, even for a job that may run
   * at most once. The requester pauses these jobs for the delay set with {@link #after} (one second
   * by default), and then adapts to the rate that the service allows.
   */
  public static WorkFailedException throttled(String detail) {
    return new WorkFailedException(Failure.transientFailure(FailureCode.THROTTLED, detail));
  }

  /** Like {@link #throttled}, but delays only this job. */
  public static WorkFailedException deferred(String detail) {
    return new WorkFailedException(Failure.transientFailure(FailureCode.DEFERRED, detail));
  }

  /**
   * The payload cannot be saved, for example because the disk is full. This does not use up an
   * attempt.
   */
  public static WorkFailedException unsavedPayload(IOException cause) {
    return deferred("The worker cannot save the payload: " + cause.getMessage());
  }

  /**
   * Sets the minimum delay before this worker gets the job again. Other workers may try
   * immediately. A delay shorter than the normal backoff has no effect.
   *
   * @param pause the delay, capped at one day. With {@link #unreachable}, a full day means that
   *     this worker can never run the job, so the job does not wait for it
   */
  public WorkFailedException after(Duration pause) {
    failure =
        new Failure(
            failure.code(),
            failure.detail(),
            failure.retryable(),
            pause,
            failure.stackTrace(),
            failure.schema());
    return this;
  }

  /** Sets the stack trace that is stored with the attempt. */
  public WorkFailedException withTrace(String trace) {
    failure = failure.with(trace);
    return this;
  }

  /** Sets the cause for the worker's log. The client does not see it. */
  public WorkFailedException causedBy(Throwable cause) {
    initCause(cause);
    return this;
  }

  /** The failure as the client sees it. */
  public Failure failure() {
    return failure;
  }
}
