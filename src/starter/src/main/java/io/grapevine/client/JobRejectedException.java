package io.grapevine.client;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The peer has not accepted a job. The message says why, and what to do. */
public final class JobRejectedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Why a job was rejected. */
  public enum Reason {
    /** The payload does not fit its schema, or an option is beyond the limits of this peer. */
    INVALID,
    /** The idempotency key was used for a different request. */
    KEY_CONFLICT,
    /** The queue is full, or the application has used up its quota. */
    OVERLOADED,
    /** The store does not work, or the peer is stopping, or it is only a worker. */
    UNAVAILABLE
  }

  private final Reason reason;
  private final @Nullable Duration retryAfter;

  /** Creates the exception; {@code retryAfter} is null if the same request would fail again. */
  public JobRejectedException(Reason reason, String message, @Nullable Duration retryAfter) {
    super(message);
    this.reason = reason;
    this.retryAfter = retryAfter;
  }

  public Reason reason() {
    return reason;
  }

  /** Returns how long to wait before a retry; empty if the same request would fail again. */
  public Optional<Duration> retryAfter() {
    return Optional.ofNullable(retryAfter);
  }
}
