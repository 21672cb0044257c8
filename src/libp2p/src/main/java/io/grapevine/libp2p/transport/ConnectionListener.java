package io.grapevine.libp2p.transport;

/**
 * Receives the events of a {@link MuxConnection}. Methods are called on the connection's threads
 * without a lock held, and must return quickly.
 */
public interface ConnectionListener {
  /** The remote opened a stream; it has to be accepted or reset. */
  void streamOpened(MuxConnection connection, MuxStream stream);

  /** The connection has ended and all its streams are reset. Called once. */
  void closed(MuxConnection connection, CloseReason reason);

  /** An inbound stream was refused. */
  void streamRefused(MuxConnection connection, StreamRefusal refusal);

  /** Bytes read from the socket. */
  void bytesIn(long bytes);

  /** Bytes written to the socket. */
  void bytesOut(long bytes);
}
