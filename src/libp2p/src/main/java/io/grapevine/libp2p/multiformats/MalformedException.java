package io.grapevine.libp2p.multiformats;

import java.io.IOException;

/**
 * Thrown when external input is malformed. It has no stack trace, because hostile input must be
 * cheap to reject.
 */
public final class MalformedException extends IOException {

  /** Creates an exception whose message should be understandable without seeing the input. */
  public MalformedException(String message) {
    super(message);
  }

  /** Creates an exception with the given cause. */
  public MalformedException(String message, Throwable cause) {
    super(message, cause);
  }

  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
