package io.grapevine.coordination;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the store cannot be read or written, for example because the disk is full or the
 * database is unreachable. The message is intended for operators, and {@link #fault} for clients.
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

  /** The fault to report to clients. */
  public StoreFault fault() {
    return fault;
  }
}
