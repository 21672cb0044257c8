package io.grapevine.client;

import java.time.Duration;

/**
 * Lets a handler say what should follow its failure. The first one in the chain of causes decides,
 * so it may be thrown within a future. After any other exception, the job is tried again.
 */
public final class WorkException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** What follows the failure. */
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

  /** The job fails now, because another attempt would fail too. */
  public static WorkException permanent(String message) {
    return new WorkException(Kind.PERMANENT, message);
  }

  /** The job is tried again while it has attempts left. */
  public static WorkException retryable(String message) {
    return new WorkException(Kind.RETRYABLE, message);
  }

  /**
   * Nothing was done, because a service limits the rate of all such jobs. They slow down, and no
   * attempt is used up.
   */
  public static WorkException throttled(String message) {
    return new WorkException(Kind.THROTTLED, message);
  }

  /** Sets the shortest pause before the next attempt, which may be up to a day. */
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
