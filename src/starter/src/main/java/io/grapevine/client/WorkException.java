package io.grapevine.client;

import java.time.Duration;

/**
 * Thrown by a handler to control whether its job is retried. The first {@code WorkException} in the
 * cause chain applies, so it also works when wrapped, for example by a future. Any other exception
 * causes a retry.
 */
public final class WorkException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** How the failure is handled. */
  public enum Kind {
    PERMANENT,
    RETRYABLE,
    THROTTLED
  }

  private final Kind kind;
  private Duration pause = Duration.ZERO;

  private WorkException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  /**
   * Returns an exception that fails the job without a retry, because another attempt would fail
   * too.
   */
  public static WorkException permanent(String message) {
    return new WorkException(Kind.PERMANENT, message);
  }

  /** Returns an exception that retries the job while it has attempts left. */
  public static WorkException retryable(String message) {
    return new WorkException(Kind.RETRYABLE, message);
  }

  /**
   * Returns an exception for a job that did nothing because an external service is rate-limiting
   * it. Jobs of this type are slowed down, and the attempt does not count against the limit.
   */
  public static WorkException throttled(String message) {
    return new WorkException(Kind.THROTTLED, message);
  }

  /** Sets the minimum delay before the next attempt, up to one day. */
  public WorkException after(Duration pause) {
    this.pause = pause;
    return this;
  }

  /** Sets the cause, which becomes part of the stored stack trace. */
  public WorkException causedBy(Throwable cause) {
    initCause(cause);
    return this;
  }

  public Kind kind() {
    return kind;
  }

  public Duration pause() {
    return pause;
  }
}
