package io.grapevine.libp2p.host;

/** The part that a host takes in circuit relay. */
public enum Relaying {
  /** It has direct connections only. */
  NONE,
  /** It dials and accepts connections through relays, and replaces them by direct ones. */
  CLIENT,
  /** It also relays for each peer that may connect with it. */
  CLIENT_AND_RELAY,
}
