package io.grapevine.libp2p.host;

/** How a connection came about. */
public enum ConnectionPath {
  /** One end dialled an address at which the other listens. */
  DIRECT,
  /** Both ends dialled each other through their NATs at once. Its address takes no other dial. */
  PUNCHED,
  /** A third peer passes the encrypted bytes on. */
  RELAYED,
}
