package io.grapevine.libp2p.host;

/** How a connection was established. */
public enum ConnectionPath {
  /** One end dialled an address at which the other listens. */
  DIRECT,
  /**
   * Both ends dialled each other simultaneously through their NATs (hole punching). The remote
   * address cannot be used for other dials.
   */
  PUNCHED,
  /** A third peer relays the encrypted bytes. */
  RELAYED,
}
