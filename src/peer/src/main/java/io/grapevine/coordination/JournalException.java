package io.grapevine.coordination;

import org.jspecify.annotations.Nullable;

/**
 * The journal cannot be written or read now: the disk is full, or the database cannot be reached.
 * The message is for an operator, and {@link #trouble} is for clients.
 */
public final class JournalException extends RuntimeException {
  private final StoreTrouble trouble;

  /** Creates an exception whose message tells the operator what to do. */
  public JournalException(StoreTrouble trouble, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.trouble = trouble;
  }

  /** Creates an exception for a failure that is not known to come from the disk. */
  public JournalException(String message, Throwable cause) {
    this(StoreTrouble.UNAVAILABLE, message, cause);
  }

  public JournalException(String message) {
    this(StoreTrouble.UNAVAILABLE, message, null);
  }

  /** What clients are told. */
  public StoreTrouble trouble() {
    return trouble;
  }
}
