package io.grapevine.cli.client;

/** The peer refused a call, or did not answer. */
public final class PeerException extends CommandException {
  /** The status of a call without an answer. */
  public static final int NO_ANSWER = 0;

  private static final long serialVersionUID = 1L;

  private final int status;
  private final String type;
  private final String location;

  public PeerException(int status, String message) {
    this(status, "", "", message);
  }

  PeerException(int status, String type, String location, String message) {
    super(message);
    this.location = location;
    this.type = type;
    this.status = status;
  }

  /** The HTTP status, or {@link #NO_ANSWER}. */
  public int status() {
    return status;
  }

  /** The address of the resource that causes the problem; empty if the peer names none. */
  public String location() {
    return location;
  }

  /** Whether the peer answered with the problem of this name, such as {@code queue-full}. */
  public boolean is(String problem) {
    return type.endsWith("/problems/" + problem);
  }

  /** Whether the same call may succeed later. */
  public boolean isTemporary() {
    return status == NO_ANSWER || status == 429 || (status >= 502 && status <= 504);
  }
}
