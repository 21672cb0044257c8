package io.grapevine.job.data;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when stored bytes differ from the bytes that were written. Retrying the read does not
 * help.
 */
public final class DamagedDataException extends IOException {

  /**
   * @param message a message for an operator: which bytes, and in which store
   */
  public DamagedDataException(String message) {
    super(message);
  }

  /** Whether the throwable or one of its causes is a {@code DamagedDataException}. */
  public static boolean isCauseOf(@Nullable Throwable failure) {
    return failure instanceof DamagedDataException
        || (failure != null && isCauseOf(failure.getCause()));
  }
}
