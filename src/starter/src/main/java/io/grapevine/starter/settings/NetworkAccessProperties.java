package io.grapevine.starter.settings;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.AccessList;
import io.grapevine.libp2p.resources.NetworkRange;
import java.util.List;
import java.util.Set;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Which peers may be connected with this one, in both directions. Denied peers and networks are
 * refused even if they are also allowed.
 *
 * @param allowedPeers the only peer ids that may connect; empty means all
 * @param deniedPeers peer ids that may not connect, even if they are allowed
 * @param allowedNetworks the only networks that may connect, such as 10.0.0.0/8 or fd00::/8; empty
 *     means all
 * @param deniedNetworks networks that may not connect, even if they are allowed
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
