package io.grapevine.client;

/**
 * Thrown when the store is temporarily unavailable. The change may or may not have been stored, and
 * can be retried.
 */
public final class JobStoreException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public JobStoreException(Throwable cause) {
    super(cause.getMessage(), cause);
  }
}
