package io.grapevine.client;

/**
 * The store does not work at the moment. A change may or may not have been stored, and can be
 * repeated.
 */
public final class JobStoreException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public JobStoreException(Throwable cause) {
    super(cause.getMessage(), cause);
  }
}
