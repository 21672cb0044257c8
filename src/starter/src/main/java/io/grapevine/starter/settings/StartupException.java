package io.grapevine.starter.settings;

import org.jspecify.annotations.Nullable;

/** The peer cannot start with these settings or on this machine. The message says what to do. */
public final class StartupException extends RuntimeException {

  /** The message is all that the operator sees. */
  public StartupException(String message) {
    super(message);
  }

  /** The same with a cause, which only the debug log shows. */
  public StartupException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
