package io.grapevine.config;

import org.jspecify.annotations.Nullable;

/** The peer cannot start with these settings or on this machine. The message says what to do. */
public final class StartupException extends RuntimeException {

  StartupException(String message) {
    super(message);
  }

  StartupException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
