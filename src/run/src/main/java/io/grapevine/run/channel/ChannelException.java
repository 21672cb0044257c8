package io.grapevine.run.channel;

import java.io.IOException;

/**
 * Signals that the worker has refused or ended a {@link JobChannel}. The message is shown to the
 * user.
 */
public final class ChannelException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean isTemporary;

  /** Creates a permanent refusal, which is not worth retrying. */
  public ChannelException(String message) {
    this(message, false);
  }

  private ChannelException(String message, boolean isTemporary) {
    super(message);
    this.isTemporary = isTemporary;
  }

  /** A refusal after which the client may try again. */
  public static ChannelException temporary(String message) {
    return new ChannelException(message, true);
  }

  public boolean isTemporary() {
    return isTemporary;
  }
}
