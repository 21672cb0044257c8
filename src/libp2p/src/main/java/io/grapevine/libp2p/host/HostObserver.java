package io.grapevine.libp2p.host;

/**
 * Counts what a host does. It is called on many threads: it must be quick and must not throw. The
 * events of different connections come in any order.
 */
public interface HostObserver {
  /** Observes nothing. */
  HostObserver NOOP = new HostObserver() {};

  /** A connection finished its handshake. */
  default void connectionOpened(boolean outbound) {}

  /** A stream agreed on its protocol. */
  default void streamOpened(String protocol, boolean outbound) {}

  /** Bytes read from sockets, encryption included. */
  default void bytesIn(long bytes) {}

  /** Bytes written to sockets, encryption included. */
  default void bytesOut(long bytes) {}

  /** Something was refused. */
  default void refused(HostRefusal reason) {}
}
