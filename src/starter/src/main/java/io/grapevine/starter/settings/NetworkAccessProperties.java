package io.grapevine.starter.settings;

import io.grapevine.libp2p.resources.NetworkRange;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Restricts inbound and outbound connections.
 *
 * @param deniedNetworks networks, such as 10.0.0.0/8 or fd00::/8, from which no peer may connect
 *     and which this peer never dials; any entry disables relays
 */
@ConfigurationProperties("grapevine.network.access")
public record NetworkAccessProperties(@DefaultValue List<NetworkRange> deniedNetworks) {}
