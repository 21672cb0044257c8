package io.grapevine.libp2p.host;

/**
 * Receives a host's events for metrics. It is called from many threads, and must return quickly and
 * not throw. Events of different connections arrive in any order.
 */
public interface HostObserver {
  /** An observer that ignores all events. */
  HostObserver NOOP = new HostObserver() {};

  /** A connection finished its handshake. */
  default void connectionOpened(boolean outbound) {}

  /** The protocol of a stream was negotiated. */
  default void streamOpened(String protocol, boolean outbound) {}

  /** Reports bytes read from a socket, including encryption overhead. */
  default void bytesIn(long bytes) {}

  /** Reports bytes written to a socket, including encryption overhead. */
  default void bytesOut(long bytes) {}

  /** A connection, dial or stream was refused or has failed. */
  default void refused(HostRefusal reason) {}
}
