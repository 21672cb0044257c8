package io.grapevine.client;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Thrown when the peer rejects a job. The message explains why, and what to do. */
public final class JobRejectedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Why a job was rejected. */
  public enum Reason {
    /** The payload does not match its schema, or an option exceeds this peer's limits. */
    INVALID,
    /** The idempotency key was used for a different request. */
    KEY_CONFLICT,
    /** The queue is full, or the application has used up its quota. */
    OVERLOADED,
    /** The store is unavailable, or the peer is shutting down or is only a worker. */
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
