package io.grapevine.starter.settings;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.AccessList;
import io.grapevine.libp2p.resources.NetworkRange;
import java.util.List;
import java.util.Set;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Access rules for inbound and outbound connections. Deny rules take precedence over allow rules.
 *
 * @param allowedPeers ids of the peers that may connect; empty means all
 * @param deniedPeers ids of peers that may not connect; takes precedence over the allow lists
 * @param allowedNetworks networks that may connect, such as 10.0.0.0/8 or fd00::/8; empty means all
 * @param deniedNetworks networks that may not connect; takes precedence over the allow lists
 */
@ConfigurationProperties("grapevine.network.access")
public record NetworkAccessProperties(
    @DefaultValue Set<PeerId> allowedPeers,
    @DefaultValue Set<PeerId> deniedPeers,
    @DefaultValue List<NetworkRange> allowedNetworks,
    @DefaultValue List<NetworkRange> deniedNetworks) {

  public AccessList toAccessList() {
    return new AccessList(allowedPeers, deniedPeers, allowedNetworks, deniedNetworks);
  }
}
