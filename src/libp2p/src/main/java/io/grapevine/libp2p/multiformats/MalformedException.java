package io.grapevine.libp2p.multiformats;

import java.io.IOException;

/**
 * Input from outside does not follow its format. The exception has no stack trace, since hostile
 * input must be cheap to refuse.
 */
public final class MalformedException extends IOException {

  /** The message must be clear without the input. */
  public MalformedException(String message) {
    super(message);
  }

  /** Adds the exception of a library. */
  public MalformedException(String message, Throwable cause) {
    super(message, cause);
  }

  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
