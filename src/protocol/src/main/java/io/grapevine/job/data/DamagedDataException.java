package io.grapevine.job.data;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Stored bytes differ from those that were written. Reading them again does not help. */
public final class DamagedDataException extends IOException {

  /**
   * @param message a message for an operator: which bytes, and in which store
   */
  public DamagedDataException(String message) {
    super(message);
  }

  /** Whether a failure is such an exception, or wraps one. */
  public static boolean isCauseOf(@Nullable Throwable failure) {
    return failure instanceof DamagedDataException
        || (failure != null && isCauseOf(failure.getCause()));
  }
}
