package io.grapevine.config;

import io.grapevine.libp2p.host.HostConfig;
import io.grapevine.libp2p.multiformats.Multiaddr;
import jakarta.validation.constraints.AssertTrue;
import jakarta.validation.constraints.Min;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.hibernate.validator.constraints.time.DurationMin;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Addresses, discovery and connections of this peer.
 *
 * @param listen addresses at which this peer listens for others
 * @param announce addresses at which others can reach this peer, if they differ from listen, as
 *     behind NAT
 * @param announceObserved whether to announce the addresses at which several other peers see this
 *     one; has no effect if announce is set
 * @param bootstrap addresses of peers to join, such as /ip4/10.0.0.5/tcp/4001; a /dns4 or /dns6
 *     name may stand for many peers, and /dnsaddr for those in its TXT records
 * @param mdns whether to find peers on the local network by multicast DNS
 * @param keyFile file with the key of the private network, in the format of libp2p's swarm.key;
 *     created if it does not exist; by default the key comes with an invitation
 * @param open whether peers may connect without the network's key
 * @param alone whether this peer is ready without a connection; by default it is if it has both
 *     roles and no bootstrap address
 * @param connectionsMax most connections; further inbound ones are refused
 * @param connectionsHigh number of connections at which the least useful ones are closed; 0 means
 *     three quarters of connections-max
 * @param connectionsLow number of connections that are left after closing the least useful ones; 0
 *     means five eighths of connections-max, or connections-high if that is less
 * @param connectionsGrace age below which a connection is not closed to make room
 */
@ConfigurationProperties("grapevine.network")
public record NetworkProperties(
    @DefaultValue("/ip4/0.0.0.0/tcp/4001") List<Multiaddr> listen,
    @DefaultValue List<Multiaddr> announce,
    @DefaultValue("false") boolean announceObserved,
    @DefaultValue List<Multiaddr> bootstrap,
    @DefaultValue("true") boolean mdns,
    @Nullable Path keyFile,
    @DefaultValue("false") boolean open,
    @Nullable Boolean alone,
    @Min(1) @DefaultValue("512") int connectionsMax,
    @Min(0) @DefaultValue("0") int connectionsHigh,
    @Min(0) @DefaultValue("0") int connectionsLow,
    @DurationMin @DefaultValue("30s") Duration connectionsGrace) {

  @AssertTrue(message = "{connections-high} is more than {connections-max}")
  boolean isConnectionsHighBelowMax() {
    return connectionsHigh <= connectionsMax;
  }

  @AssertTrue(message = "{connections-low} is more than {connections-high}")
  boolean isConnectionsLowBelowHigh() {
    return connectionsHigh == 0 || connectionsLow <= connectionsHigh;
  }

  @AssertTrue(message = "{connections-low} is more than {connections-max}")
  boolean isConnectionsLowBelowMax() {
    return connectionsLow <= connectionsMax;
  }

  @AssertTrue(message = "{open} makes the key in {key-file} useless; remove one of the two")
  boolean isOpenOrPrivate() {
    return !open || keyFile == null;
  }

  /** A peer that does its own jobs needs no other one, unless it was told to join some. */
  boolean isReadyAlone(Set<Role> roles) {
    return alone != null
        ? alone
        : bootstrap.isEmpty() && roles.containsAll(EnumSet.allOf(Role.class));
  }

  HostConfig.Trimming toTrimming() {
    HostConfig.Trimming usual = HostConfig.Trimming.below(connectionsMax);
    int high = connectionsHigh == 0 ? Math.max(usual.above(), connectionsLow) : connectionsHigh;
    int low = connectionsLow == 0 ? Math.min(usual.downTo(), high) : connectionsLow;
    return new HostConfig.Trimming(high, low, connectionsGrace);
  }
}
