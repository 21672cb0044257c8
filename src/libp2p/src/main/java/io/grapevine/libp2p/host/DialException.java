package io.grapevine.libp2p.host;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A peer could not be reached, or a stream to it could not be opened; {@link #reason} says why. */
public final class DialException extends IOException {
  /** Why the dial failed. */
  public enum Reason {
    /** No address of the peer is known, or none that this host can dial. */
    NO_ADDRESS,
    /** Time ran out. */
    TIMEOUT,
    /** No peer listens there, or the network refused. */
    REFUSED,
    /** The address leads to this host itself, or to another process with its key. */
    SELF,
    /** Another peer than the dialled one answered. */
    IDENTITY_MISMATCH,
    /** The peer is reached but does not speak any of the protocols. */
    PROTOCOL_UNSUPPORTED,
    /** A limit of this host, or its access list, forbids it. */
    LIMIT,
    /** This host or the connection was closed meanwhile. */
    CLOSED,
    /** The peer has another network key, or one of the two has none. */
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
