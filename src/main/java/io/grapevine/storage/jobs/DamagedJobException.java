package io.grapevine.storage.jobs;

/** The stored data of one job is damaged. The rest of the store is not affected. */
final class DamagedJobException extends RuntimeException {

  DamagedJobException(String message, Throwable cause) {
    super(message, cause);
  }

  DamagedJobException(String message) {
    super(message);
  }
}
