package io.grapevine.coordination;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import java.time.Duration;
import java.util.List;

/** The result of submitting a job. */
public sealed interface Submission {

  /** The job is in the store. */
  record Accepted(Job job) implements Submission {}

  /**
   * The request matches an existing job: either it was repeated with the same idempotency key, or
   * the job has the same unique key.
   */
  record Repeated(Job job) implements Submission {}

  /** The idempotency key was used for a different request. */
  record KeyConflict(JobId existing) implements Submission {}

  /** The payload does not match the work type's schema. */
  record InvalidPayload(List<PayloadError> errors) implements Submission {}

  /** A value is outside the limits of this peer. */
  record OutOfRange(String field, String detail) implements Submission {}

  /** The payload by itself exceeds a limit of this peer, so retrying will not help. */
  record TooLarge(String detail) implements Submission {}

  /** The store has reached its limit on unfinished jobs. */
  record QueueFull(Duration retryAfter) implements Submission {}

  /** This client has reached its limit on unfinished jobs, or is submitting too fast. */
  record OverQuota(String detail, Duration retryAfter) implements Submission {}

  /**
   * The store did not confirm that it saved the job. The write may still have succeeded, in which
   * case the job will run.
   */
  record StorageUnavailable(StoreFault fault, Duration retryAfter) implements Submission {}

  /**
   * This peer does not accept jobs, because it is only a worker, or because it is shutting down and
   * its store is in memory.
   */
  record NotAccepting(String detail, Duration retryAfter) implements Submission {}
}
