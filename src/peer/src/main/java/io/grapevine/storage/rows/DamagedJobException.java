package io.grapevine.storage.rows;

import io.grapevine.job.data.DamagedDataException;

/**
 * Signals that one job's history is corrupt. The rest of the store is not affected. Code outside
 * the store recognizes it by its cause, a {@link DamagedDataException}.
 */
public final class DamagedJobException extends RuntimeException {

  DamagedJobException(String message, Throwable cause) {
    super(message, new DamagedDataException(message).initCause(cause));
  }

  DamagedJobException(String message) {
    super(message, new DamagedDataException(message));
  }
}
