package io.grapevine.starter.settings;

import static java.util.Objects.requireNonNull;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.membership.Invitation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Addresses of this peer, and how it finds others.
 *
 * @param listen addresses at which this peer listens for others
 * @param announce addresses at which others can reach this peer, if they differ from listen, as
 *     behind NAT
 * @param outsideAddresses addresses for invitations, such as that of a load balancer in front of a
 *     cluster; by default those of this peer
 * @param bootstrap addresses of peers to join, such as /ip4/10.0.0.5/tcp/4001; a /dns4 or /dns6
 *     name may stand for many peers, and /dnsaddr for those in its TXT records
 * @param mdns whether to find peers on the local network by multicast DNS
 * @param secretFile file with at least 32 random characters that all peers of a cluster share, and
 *     that let them invite other machines; created if it does not exist
 * @param keyFile libp2p's swarm.key, for a network without invitations that other implementations
 *     can join; created if it does not exist; it has two keys while one replaces the other
 * @param open whether peers may connect without the network's key
 * @param stack the libp2p implementation: grapevine, or jvm-libp2p in a jar that was built with
 *     that Maven profile
 * @param invitation the secret line from an application's dashboard, which makes this peer its
 *     remote worker; bootstrap replaces the addresses in it
 */
@ConfigurationProperties("grapevine.network")
public record NetworkProperties(
    @DefaultValue("/ip4/0.0.0.0/tcp/4001") List<Multiaddr> listen,
    @DefaultValue List<Multiaddr> announce,
    @DefaultValue List<Multiaddr> outsideAddresses,
    @DefaultValue List<Multiaddr> bootstrap,
    @DefaultValue("true") boolean mdns,
    @Nullable Path secretFile,
    @Nullable Path keyFile,
    @DefaultValue("false") boolean open,
    @DefaultValue("grapevine") Stack stack,
    @Nullable String invitation) {

  /** An implementation of libp2p. */
  public enum Stack {
    /** The own stack, which has all features. */
    GRAPEVINE,
    /** The library jvm-libp2p, for an open network with fixed addresses. */
    JVM_LIBP2P
  }

  public NetworkProperties {
    if (Stream.of(secretFile, keyFile, invitation).filter(Objects::nonNull).count()
        > (open ? 0 : 1)) {
      throw new IllegalArgumentException(
          "grapevine.network.open, secret-file, key-file and invitation each choose a network; keep"
              + " only one of them");
    }
  }

  /**
   * Reads the invitation, which must be set. This is no converter, since Spring would log a value
   * that it cannot convert.
   *
   * @throws StartupException if it is malformed
   */
  public Invitation invited() {
    try {
      return Invitation.parse(requireNonNull(invitation)).at(bootstrap);
    } catch (IOException malformed) {
      throw new StartupException(
          "grapevine.network.invitation is damaged. Copy the whole line again.", malformed);
    }
  }

  /** Whether a setting brings the key of the network. */
  public boolean hasKey() {
    return secretFile != null || keyFile != null || invitation != null;
  }

  /** Without the invitation. */
  @Override
  public String toString() {
    return "grapevine.network at " + listen;
  }
}
