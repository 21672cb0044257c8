package io.grapevine.cli;

/** The peer refused a call, or did not answer. */
final class PeerException extends CommandException {
  /** The status of a call without an answer. */
  static final int NO_ANSWER = 0;

  private static final long serialVersionUID = 1L;

  private final int status;

  PeerException(int status, String message) {
    super(message);
    this.status = status;
  }

  /** The HTTP status, or {@link #NO_ANSWER}. */
  int status() {
    return status;
  }

  /** Whether the same call may succeed later. */
  boolean isTemporary() {
    return status == NO_ANSWER || status == 429 || (status >= 502 && status <= 504);
  }
}
