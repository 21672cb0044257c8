package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.multiformats.Multiaddr;
import java.time.Duration;
import java.util.List;

/**
 * Where to look for peers, and the limits of looking.
 *
 * @param bootstrap addresses to begin with; each is plain TCP behind an IP address or a DNS name,
 *     or a /dnsaddr name, with or without the peer at its end, at most 64 of them
 * @param mdns whether to announce this peer on the local network and to look for others there
 * @param connectionsTarget number of connected peers from which on only the configured literal
 *     addresses are dialled
 * @param dialsMax dials at the same time
 * @param dialLimit longest duration of one dial
 * @param backoff pauses between dials of a peer that cannot be reached
 * @param resolveInterval pause between resolutions of a name while a peer is connected
 * @param resolveIntervalAlone the same while no peer is connected
 * @param candidatesMax candidates remembered at a time
 */
public record DiscoveryConfig(
    List<Multiaddr> bootstrap,
    boolean mdns,
    int connectionsTarget,
    int dialsMax,
    Duration dialLimit,
    DialBackoff backoff,
    Duration resolveInterval,
    Duration resolveIntervalAlone,
    int candidatesMax) {

  /** Most bootstrap addresses. */
  public static final int BOOTSTRAP_MAX = 64;

  /**
   * @throws IllegalArgumentException if an address is not one that this host can dial
   */
  public DiscoveryConfig {
    bootstrap = List.copyOf(bootstrap);
    if (bootstrap.size() > BOOTSTRAP_MAX) {
      throw new IllegalArgumentException(
          "%d bootstrap addresses are configured, at most %d are allowed"
              .formatted(bootstrap.size(), BOOTSTRAP_MAX));
    }
    bootstrap.forEach(DiscoveryConfig::requireDialable);
  }

  /**
   * The usual limits: 8 dials at a time, 10 s each, names resolved every 30 s.
   *
   * @param peersMax wanted at most; no more than 20 are
   */
  public static DiscoveryConfig of(List<Multiaddr> bootstrap, boolean mdns, int peersMax) {
    return new DiscoveryConfig(
        bootstrap,
        mdns,
        Math.min(20, peersMax),
        8,
        Duration.ofSeconds(10),
        new DialBackoff(Duration.ofSeconds(1), Duration.ofMinutes(1)),
        Duration.ofSeconds(30),
        Duration.ofSeconds(3),
        1024);
  }

  private static void requireDialable(Multiaddr address) {
    boolean dnsaddr =
        BootstrapAddress.isDnsAddr(address) && address.withoutPeer().components().size() == 1;
    if (!dnsaddr && (BootstrapAddress.isDnsAddr(address) || !address.isPlainTcp())) {
      throw new IllegalArgumentException(
          ("bootstrap address %s is neither /ip4, /ip6, /dns, /dns4 or /dns6 with /tcp behind it,"
                  + " nor /dnsaddr with at most /p2p behind it")
              .formatted(address));
    }
  }
}
