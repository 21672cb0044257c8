package io.grapevine.work;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import java.io.IOException;
import java.time.Duration;

/**
 * The work cannot be done. The client sees the detail, so it says what happened and what to do, and
 * contains no secrets.
 *
 * <p>The exception is unchecked, because Spring does not roll a transaction back on a checked
 * exception.
 */
public final class WorkFailedException extends RuntimeException {
  private Failure failure;

  /** For a failure that the methods below cannot express. */
  public WorkFailedException(Failure failure) {
    super(failure.detail());
    this.failure = failure;
  }

  /** The payload is invalid. Final: no other worker tries. */
  public static WorkFailedException badInput(String detail) {
    return new WorkFailedException(Failure.permanent(FailureCode.INPUT_REJECTED, detail));
  }

  /** The work failed and would fail at every worker. Final. */
  public static WorkFailedException permanent(String detail) {
    return new WorkFailedException(Failure.permanent(FailureCode.WORK_FAILED, detail));
  }

  /** The work failed, but may succeed at another worker or later. */
  public static WorkFailedException retryable(String detail) {
    return new WorkFailedException(Failure.transientFailure(FailureCode.WORK_FAILED, detail));
  }

  /**
   * This worker cannot reach what the job needs, but another one may. This hardly lowers the
   * worker's reputation.
   */
  public static WorkFailedException unreachable(String detail) {
    return new WorkFailedException(Failure.transientFailure(FailureCode.UNREACHABLE, detail));
  }

  /**
   * Nothing was done, because a service that all such jobs need is rate-limiting them, as with
   * status 429. This does not use up an attempt, even for a job that may run at most once. The
   * requester pauses these jobs for the time of {@link #after}, or a second, and then finds a pace
   * that the service allows.
   */
  public static WorkFailedException throttled(String detail) {
    return new WorkFailedException(Failure.transientFailure(FailureCode.THROTTLED, detail));
  }

  /** Like {@link #throttled}, but only this job pauses. */
  public static WorkFailedException deferred(String detail) {
    return new WorkFailedException(Failure.transientFailure(FailureCode.DEFERRED, detail));
  }

  /** The worker cannot lay out the payload, as on a full disk. This does not use up an attempt. */
  public static WorkFailedException unsavedPayload(IOException cause) {
    return deferred("The worker cannot save the payload: " + cause.getMessage());
  }

  /**
   * Sets the minimum pause before this worker gets the job again. Other workers may try
   * immediately. A shorter pause than the usual one has no effect.
   *
   * @param pause the length of the pause, at most a day; a longer one is shortened. With {@link
   *     #unreachable}, a day means that no job waits for this worker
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
