package io.grapevine.libp2p.noise;

import java.io.IOException;

/**
 * Thrown when the secure channel cannot be established or has failed. The connection must be
 * closed.
 */
public final class NoiseException extends IOException {

  private final Reason reason;

  /** Kinds of failures. */
  public enum Reason {
    /** A message has an invalid length or format. */
    MALFORMED,
    /** A message was tampered with, or its signature is invalid. */
    NOT_AUTHENTIC,
    /** The remote authenticated as a different peer than expected. */
    IDENTITY_MISMATCH,
    /** The two sides have no multiplexer in common. */
    NO_COMMON_MUXER,
    /** The key has been used for the maximum number of messages. */
    NONCES_EXHAUSTED
  }

  NoiseException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  NoiseException(Reason reason, String message, Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
