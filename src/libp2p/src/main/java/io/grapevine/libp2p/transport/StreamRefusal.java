package io.grapevine.libp2p.transport;

/** Why a connection refused a stream of the remote. */
public enum StreamRefusal {
  /** Too many streams. */
  LIMIT,
  /** Too many bytes of the connection are unread. */
  BUFFER,
}
