package io.grapevine.starter.settings;

import org.jspecify.annotations.Nullable;

/** The peer cannot start with these settings or on this machine. The message says what to do. */
public final class StartupException extends RuntimeException {

  /** Creates the exception. The operator sees only the message, without a stack trace. */
  public StartupException(String message) {
    super(message);
  }

  /** Creates the exception with a cause, which appears only in the debug log. */
  public StartupException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
