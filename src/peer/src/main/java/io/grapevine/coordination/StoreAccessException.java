package io.grapevine.coordination;

import org.jspecify.annotations.Nullable;

/**
 * The store cannot be written or read now: the disk is full, or the database cannot be reached. The
 * message is for an operator, and {@link #fault} is for clients.
 */
public final class StoreAccessException extends RuntimeException {
  private final StoreFault fault;

  /** Creates an exception whose message tells the operator what to do. */
  public StoreAccessException(StoreFault fault, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.fault = fault;
  }

  /** Creates an exception for a failure that is not known to come from the disk. */
  public StoreAccessException(String message, Throwable cause) {
    this(StoreFault.UNAVAILABLE, message, cause);
  }

  public StoreAccessException(String message) {
    this(StoreFault.UNAVAILABLE, message, null);
  }

  /** What clients are told. */
  public StoreFault fault() {
    return fault;
  }
}
