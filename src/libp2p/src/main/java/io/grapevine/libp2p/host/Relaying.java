package io.grapevine.libp2p.host;

/** A host's role in circuit relay. */
public enum Relaying {
  /** The host uses only direct connections. */
  NONE,
  /**
   * The host dials and accepts connections through relays, and tries to upgrade them to direct
   * ones.
   */
  CLIENT,
  /**
   * Like {@link #CLIENT}, and the host also acts as a relay for every peer that may connect to it.
   */
  CLIENT_AND_RELAY,
}
