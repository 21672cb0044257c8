package io.grapevine.job;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.data.Digest;
import io.grapevine.job.data.WellFormedText;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Why a job or an attempt did not succeed.
 *
 * @param code the machine-readable cause
 * @param detail a human-readable message that says what happened and what to do; at most 2 000
 *     characters
 * @param retryable whether the same request may succeed later, or at another worker
 * @param retryAfter the retry delay that the worker requested, from 1 ms to one day; null if it
 *     requested none
 * @param stackTrace the handler's stack trace, if the handler provided one for the requester to
 *     store; otherwise null
 * @param schema the worker's {@linkplain #SCHEMA_ATTRIBUTE schema version} if the handler did not
 *     run because the payload does not match the schema, otherwise null; at most 64 characters
 */
public record Failure(
    FailureCode code,
    String detail,
    boolean retryable,
    @Nullable Duration retryAfter,
    @Nullable String stackTrace,
    @Nullable String schema) {
  /**
   * Name of the bid attribute that holds the version of the schema against which the worker
   * validates payloads.
   */
  public static final String SCHEMA_ATTRIBUTE = "payload-schema";

  private static final int MAX_SCHEMA_LENGTH = 64;

  /** The maximum length of a stack trace, in characters. */
  public static final int MAX_STACK_TRACE_LENGTH = 8_000;

  /** The maximum length of the detail, in characters. */
  public static final int MAX_DETAIL_LENGTH = 2_000;

  /** The maximum value of {@code retryAfter}. */
  public static final Duration MAX_RETRY_AFTER = Duration.ofDays(1);

  /**
   * Truncates the detail, clamps {@code retryAfter} to its range, and replaces invalid characters
   * in the detail.
   */
  public Failure {
    detail = WellFormedText.shortened(detail, MAX_DETAIL_LENGTH);
    stackTrace =
        stackTrace == null || stackTrace.isEmpty()
            ? null
            : WellFormedText.of(withoutMiddle(stackTrace));
    schema =
        schema == null || schema.isEmpty()
            ? null
            : WellFormedText.shortened(schema, MAX_SCHEMA_LENGTH);
    if (retryAfter != null && retryAfter.compareTo(MAX_RETRY_AFTER) > 0) {
      retryAfter = MAX_RETRY_AFTER;
    } else if (retryAfter != null && retryAfter.compareTo(Duration.ofMillis(1)) < 0) {
      retryAfter = null;
    }
  }

  /** Creates a failure without a stack trace. */
  public Failure(
      FailureCode code, String detail, boolean retryable, @Nullable Duration retryAfter) {
    this(code, detail, retryable, retryAfter, null, null);
  }

  /** Creates a failure without a {@code retryAfter}. */
  public Failure(FailureCode code, String detail, boolean retryable) {
    this(code, detail, retryable, null);
  }

  /**
   * Removes the middle of a long stack trace. Both ends are retained, because Java prints the error
   * at the top and Python at the bottom.
   */
  private static String withoutMiddle(String trace) {
    String gap = "\n...\n";
    int half = (MAX_STACK_TRACE_LENGTH - gap.length()) / 2;
    return trace.length() <= MAX_STACK_TRACE_LENGTH
        ? trace
        : trace.substring(0, half) + gap + trace.substring(trace.length() - half);
  }

  /** Returns a copy with the given stack trace. */
  public Failure with(String trace) {
    return new Failure(code, detail, retryable, retryAfter, trace, schema);
  }

  /** Returns a copy with the given code. */
  public Failure with(FailureCode other) {
    return new Failure(other, detail, retryable, retryAfter, stackTrace, schema);
  }

  /**
   * Whether the worker can never reach a resource that the job needs, so that only other workers
   * may retry the job.
   */
  public boolean rulesOutWorker() {
    return code == FailureCode.UNREACHABLE && MAX_RETRY_AFTER.equals(retryAfter);
  }

  /** Returns the value of {@link #SCHEMA_ATTRIBUTE} for a payload schema. */
  public static String schemaVersion(String payloadSchema) {
    return Digest.of(payloadSchema.getBytes(UTF_8)).hex().substring(0, 16);
  }

  /**
   * Creates a schema mismatch failure, which would recur on every worker with the same schema
   * version.
   */
  public static Failure mismatch(String schema, String detail) {
    return new Failure(FailureCode.INPUT_REJECTED, detail, false, null, null, schema);
  }

  /** Creates the failure for an attempt that exceeded the given {@code attemptTimeout}. */
  public static Failure timedOut(Duration limit) {
    return transientFailure(
        FailureCode.DEADLINE_EXCEEDED,
        "The attempt took longer than its attemptTimeout of %s."
            .formatted(limit.toString().substring(2).toLowerCase(Locale.ROOT)));
  }

  /** Creates a non-retryable failure, which would recur on every worker. */
  public static Failure permanent(FailureCode code, String detail) {
    return new Failure(code, detail, false);
  }

  /** Creates a retryable failure: the job may succeed later or on another worker. */
  public static Failure transientFailure(FailureCode code, String detail) {
    return new Failure(code, detail, true);
  }
}
