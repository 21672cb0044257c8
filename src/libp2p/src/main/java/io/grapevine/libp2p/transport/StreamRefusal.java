package io.grapevine.libp2p.transport;

/** Why a connection refused an inbound stream. */
public enum StreamRefusal {
  /** Too many streams. */
  LIMIT,
  /** The connection has too much unread data buffered. */
  BUFFER,
}
