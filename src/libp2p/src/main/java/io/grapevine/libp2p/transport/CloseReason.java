package io.grapevine.libp2p.transport;

/**
 * Why a connection ended.
 *
 * @param detail one sentence for the log
 */
public record CloseReason(Kind kind, String detail) {
  /** The categories of close reasons. */
  public enum Kind {
    /** This side closed it. */
    LOCAL,
    /** The remote closed it gracefully. */
    REMOTE,
    /** The socket or the encryption failed. */
    FAILED,
    /** The remote violated the multiplexer's protocol, or sent data that could not be decrypted. */
    VIOLATION,
    /** The remote stopped reading, or did not answer a ping in time. */
    UNRESPONSIVE,
  }

  /** Whether data that was received before the close can still be read. */
  boolean keepsReceived() {
    return kind == Kind.REMOTE || kind == Kind.FAILED;
  }
}
