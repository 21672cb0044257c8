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
 * This peer's addresses, and how it discovers other peers.
 *
 * @param listen addresses on which this peer listens for other peers
 * @param announce addresses at which other peers can reach this one, if they differ from the listen
 *     addresses, for example behind NAT
 * @param outsideAddresses addresses to put in invitations, such as a load balancer in front of a
 *     cluster; defaults to this peer's addresses
 * @param bootstrap addresses of peers to join, such as /ip4/10.0.0.5/tcp/4001; a /dns4 or /dns6
 *     name may resolve to many peers, and /dnsaddr resolves to the peers in its TXT records
 * @param mdns whether to find peers on the local network by multicast DNS
 * @param secretFile file with a secret of at least 32 random characters, which all peers of a
 *     cluster share and which lets them invite other machines; created if it does not exist
 * @param keyFile libp2p swarm.key file, for a network without invitations that other
 *     implementations can join; created if it does not exist; holds two keys during key rotation
 * @param open whether peers may connect without the network key
 * @param stack the libp2p implementation: grapevine, or jvm-libp2p in a jar that was built with
 *     that Maven profile
 * @param invitation secret invitation from an application's dashboard, which makes this peer a
 *     remote worker for that application; bootstrap overrides the addresses in it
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
    /** Grapevine's own implementation, which supports all features. */
    GRAPEVINE,
    /** The jvm-libp2p library, which supports only an open network with fixed addresses. */
    JVM_LIBP2P
  }

  public NetworkProperties {
    if (Stream.of(secretFile, keyFile, invitation).filter(Objects::nonNull).count()
        > (open ? 0 : 1)) {
      throw new IllegalArgumentException(
          "grapevine.network.open, secret-file, key-file and invitation are mutually exclusive; set"
              + " only one of them");
    }
  }

  /**
   * Parses the invitation, which must be set. This is not done in a Spring converter, because
   * Spring would log the secret if conversion failed.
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

  /** Whether any setting provides the network key. */
  public boolean hasKey() {
    return secretFile != null || keyFile != null || invitation != null;
  }

  /** Omits the invitation, which is secret. */
  @Override
  public String toString() {
    return "grapevine.network at " + listen;
  }
}
