package io.grapevine.libp2p.host;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A peer could not be reached, or a stream to it could not be opened; {@link #reason} says why. */
public final class DialException extends IOException {
  /** Why the dial failed. */
  public enum Reason {
    /** No dialable address is known for the peer. */
    NO_ADDRESS,
    /** The dial timed out. */
    TIMEOUT,
    /** The connection was refused, or the network is unreachable. */
    REFUSED,
    /** The address leads to this host itself, or to another process with its key. */
    SELF,
    /** A different peer than the expected one answered. */
    IDENTITY_MISMATCH,
    /** The peer was reached but does not support any of the protocols. */
    PROTOCOL_UNSUPPORTED,
    /** A resource limit or an access rule of this host prevented the dial. */
    LIMIT,
    /** This host or the connection has been closed. */
    CLOSED,
    /** The peer has a different network key, or only one side has a key. */
    FOREIGN_NETWORK,
    /** The peer answered but the handshake failed. */
    UPGRADE_FAILED,
  }

  private final Reason reason;

  public DialException(Reason reason, String message) {
    this(reason, message, null);
  }

  public DialException(Reason reason, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
