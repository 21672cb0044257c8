package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.multiformats.Multiaddr;
import java.util.List;

/**
 * Where to look for peers.
 *
 * @param bootstrap the initial addresses to dial, at most 64. Each is an IP address or DNS name
 *     with a TCP port, or a /dnsaddr name, optionally followed by a peer id
 * @param mdns whether to announce this peer on the local network and to look for others there
 * @param maxPeers the number of connected peers at or above which only configured addresses are
 *     dialled
 */
public record DiscoveryConfig(List<Multiaddr> bootstrap, boolean mdns, int maxPeers) {

  /** Maximum number of bootstrap addresses. */
  public static final int MAX_BOOTSTRAP = 64;

  /**
   * @throws IllegalArgumentException if an address is not one that this host can dial
   */
  public DiscoveryConfig {
    bootstrap = List.copyOf(bootstrap);
    if (bootstrap.size() > MAX_BOOTSTRAP) {
      throw new IllegalArgumentException(
          "%s bootstrap addresses are configured, at most %s are allowed"
              .formatted(bootstrap.size(), MAX_BOOTSTRAP));
    }
    bootstrap.forEach(DiscoveryConfig::requireDialable);
  }

  private static void requireDialable(Multiaddr address) {
    boolean dnsaddr =
        BootstrapAddress.isDnsAddr(address) && address.withoutPeer().components().size() == 1;
    if (!dnsaddr && (BootstrapAddress.isDnsAddr(address) || !address.isPlainTcp())) {
      throw new IllegalArgumentException(
          ("bootstrap address %s must be /ip4, /ip6, /dns, /dns4 or /dns6 followed by /tcp,"
                  + " or /dnsaddr optionally followed by /p2p")
              .formatted(address));
    }
    if (dnsaddr && ModuleLayer.boot().findModule("jdk.naming.dns").isEmpty()) {
      throw new IllegalArgumentException(
          ("bootstrap address %s needs the module jdk.naming.dns, which this runtime lacks. Use"
                  + " /dns4 or /dns6, or run the jar with a complete JDK.")
              .formatted(address));
    }
  }
}
