package io.grapevine.network;

import io.grapevine.files.FileFolder;
import io.grapevine.libp2p.discovery.Discovery;
import io.grapevine.libp2p.discovery.DiscoveryConfig;
import io.grapevine.libp2p.gossip.config.GossipConfig;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.pubsub.PubSub;
import io.grapevine.libp2p.pubsub.PubSubObserver;
import io.grapevine.network.membership.Membership;
import io.grapevine.testing.PeerSettings;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;

/** Starts networks, each on a port of its own on loopback, for the contract to be tried on. */
@FunctionalInterface
public interface Networks {
  Membership OPEN = Membership.unlisted(KeyPair.fromSeed(new byte[32]), List.of());
  PeerPermissions NO_RESTRICTIONS =
      new PeerPermissions(KeyPair.fromSeed(new byte[32]).peerId(), OPEN, null);

  /** On the own stack. */
  Networks OWN = () -> own(KeyPair.generate(new SecureRandom()));

  PeerNetwork start() throws IOException;

  /** The limits of a peer without settings, with a folder of its own. */
  static NetworkConfig config() {
    return config(PeerSettings.folder());
  }

  static NetworkConfig config(FileFolder folder) {
    return new NetworkConfig(folder, NO_RESTRICTIONS, true);
  }

  /** On the own stack, for a peer that may come back. */
  static PeerNetwork own(KeyPair identity) throws IOException {
    return own(identity, "/ip4/127.0.0.1/tcp/0");
  }

  /** On the own stack, at an address of its own. */
  static PeerNetwork own(KeyPair identity, String address) throws IOException {
    return own(host(identity, address));
  }

  /** On this host of the own stack. */
  static PeerNetwork own(Host host) {
    PubSub gossip = PubSub.start(host, GossipConfig.DEFAULT, PubSubObserver.NOOP);
    Discovery discovery =
        new Discovery(host, gossip::subscribers, new DiscoveryConfig(List.of(), false, 320));
    return new PeerNetwork(host, gossip, Optional.of(discovery));
  }

  /** A host of the own stack, started. */
  public static Host host() throws IOException {
    return host(KeyPair.generate(new SecureRandom()), "/ip4/127.0.0.1/tcp/0");
  }

  private static Host host(KeyPair identity, String address) throws IOException {
    Host host =
        Host.builder().keyPair(identity).listenAddresses(List.of(Multiaddr.parse(address))).build();
    host.start();
    return host;
  }
}
