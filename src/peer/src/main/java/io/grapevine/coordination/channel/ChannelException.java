package io.grapevine.coordination.channel;

import java.io.IOException;

/** The worker refuses or ends a {@link JobChannel}. The client's user reads the message. */
public final class ChannelException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean isTemporary;

  /** A refusal that a second try would meet again. */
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
