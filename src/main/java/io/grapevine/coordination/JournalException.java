package io.grapevine.coordination;

/** The journal cannot store something now: the disk is full, or the database cannot be reached. */
public final class JournalException extends RuntimeException {

  /** With a sentence for people that says what to do. */
  public JournalException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Without a cause. */
  public JournalException(String message) {
    super(message);
  }
}
