package io.grapevine.coordination;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import java.time.Duration;
import java.util.List;

/** The answer to a submission. */
public sealed interface Submission {

  /** The job is in the store. */
  record Accepted(Job job) implements Submission {}

  /** This job came before with the same request and idempotency key, or has the unique key. */
  record Repeated(Job job) implements Submission {}

  /** The idempotency key was used for a different request. */
  record KeyConflict(JobId existing) implements Submission {}

  /** The payload does not fit the schema of the work type. */
  record InvalidPayload(List<PayloadError> errors) implements Submission {}

  /** A value is outside the limits of this peer. */
  record OutOfRange(String field, String detail) implements Submission {}

  /** The payload alone exceeds a limit of this peer, so no wait can help. */
  record TooLarge(String detail) implements Submission {}

  /** The store has as many unfinished jobs as it may. */
  record QueueFull(Duration retryAfter) implements Submission {}

  /** This client has reached its limit of unfinished jobs, or submits too fast. */
  record OverQuota(String detail, Duration retryAfter) implements Submission {}

  /**
   * The store has not confirmed the job. The write may still have succeeded, in which case the job
   * will run.
   */
  record StorageUnavailable(StoreFault fault, Duration retryAfter) implements Submission {}

  /**
   * This peer accepts no jobs: it is only a worker, or it is about to stop and has its store in
   * memory.
   */
  record NotAccepting(String detail, Duration retryAfter) implements Submission {}
}
