package io.grapevine.job;

import io.grapevine.job.data.WellFormedText;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Why a job or an attempt did not succeed.
 *
 * @param code the machine-readable cause
 * @param detail a message for people: what happened and what to do; at most 2 000 characters
 * @param retryable whether the same request may succeed later, or at another worker
 * @param retryAfter the delay that the failed worker asks for, from 1 ms to a day; absent if it
 *     asks for none
 * @param stackTrace the stack trace of the handler, or null unless the handler wants its requester
 *     to store it
 * @param schema the worker's {@linkplain #SCHEMA_ATTRIBUTE version of the schema} if the handler
 *     has not run because the payload does not fit it, otherwise null; at most 64 characters
 */
public record Failure(
    FailureCode code,
    String detail,
    boolean retryable,
    @Nullable Duration retryAfter,
    @Nullable String stackTrace,
    @Nullable String schema) {
  /**
   * The attribute by which a bid names the version of the schema that its worker checks payloads
   * against.
   */
  public static final String SCHEMA_ATTRIBUTE = "payload-schema";

  private static final int MAX_SCHEMA_LENGTH = 64;

  /** The maximum length of a stack trace, in characters. */
  public static final int MAX_STACK_TRACE_LENGTH = 8_000;

  /** The maximum length of the detail, in characters. */
  public static final int MAX_DETAIL_LENGTH = 2_000;

  /** Longest {@code retryAfter}. */
  public static final Duration MAX_RETRY_AFTER = Duration.ofDays(1);

  /**
   * Shortens the detail and {@code retryAfter} to their limits, and makes the detail well formed.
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
   * Keeps both ends of a long trace, because Java has the error at the top and Python at the
   * bottom.
   */
  private static String withoutMiddle(String trace) {
    String gap = "\n...\n";
    int half = (MAX_STACK_TRACE_LENGTH - gap.length()) / 2;
    return trace.length() <= MAX_STACK_TRACE_LENGTH
        ? trace
        : trace.substring(0, half) + gap + trace.substring(trace.length() - half);
  }

  /** The same failure with a stack trace. */
  public Failure with(String trace) {
    return new Failure(code, detail, retryable, retryAfter, trace, schema);
  }

  /** The same failure with another code. */
  public Failure with(FailureCode other) {
    return new Failure(other, detail, retryable, retryAfter, stackTrace, schema);
  }

  /** Whether this worker will never reach what the job needs, so that only others may try. */
  public boolean rulesOutWorker() {
    return code == FailureCode.UNREACHABLE && MAX_RETRY_AFTER.equals(retryAfter);
  }

  /** A failure that would repeat at every worker with this version of the schema. */
  public static Failure mismatch(String schema, String detail) {
    return new Failure(FailureCode.INPUT_REJECTED, detail, false, null, null, schema);
  }

  /** The failure of an attempt that has exceeded this {@code attemptTimeout}. */
  public static Failure timedOut(Duration limit) {
    return transientFailure(
        FailureCode.DEADLINE_EXCEEDED,
        "The attempt took longer than its attemptTimeout of %s."
            .formatted(limit.toString().substring(2).toLowerCase(Locale.ROOT)));
  }

  /** A failure that would repeat at every worker. */
  public static Failure permanent(FailureCode code, String detail) {
    return new Failure(code, detail, false);
  }

  /** A failure that may not repeat later, or at another worker. */
  public static Failure transientFailure(FailureCode code, String detail) {
    return new Failure(code, detail, true);
  }
}
