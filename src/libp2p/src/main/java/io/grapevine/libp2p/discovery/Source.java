package io.grapevine.libp2p.discovery;

import java.time.Duration;

/** Where a candidate comes from, in order of dial priority. */
enum Source {
  /** A literal address from the configuration; always dialled. */
  BOOTSTRAP,
  /** An entry of the application's address book. It is trusted like a configured address. */
  ADDRESS_BOOK,
  /** An address that a configured name resolved to. */
  DNS,
  /** Multicast DNS on the local network. */
  MDNS,
  /** A peer that the host was connected to before. */
  KNOWN,
  /** A peer that announced itself in gossip. An attacker can invent any number of them. */
  ANNOUNCED;

  /** The longest backoff for every source except {@link #ANNOUNCED}. */
  static final Duration MAX_BACKOFF = Duration.ofSeconds(40);

  private static final int MAX_DOUBLINGS = 10;

  /** Time after which a candidate is removed unless it is offered again. */
  Duration ttl() {
    return Duration.ofMinutes(this == ANNOUNCED ? 1 : 10);
  }

  /** Returns the maximum backoff after the given number of consecutive failures. */
  Duration maxBackoff(int failures) {
    long doubled = 1L << Math.clamp(failures - 1L, 0, MAX_DOUBLINGS);
    return Duration.ofSeconds(
        this == ANNOUNCED && failures > 0
            ? Math.min(5 * doubled, 600)
            : Math.min(doubled, MAX_BACKOFF.toSeconds()));
  }
}
