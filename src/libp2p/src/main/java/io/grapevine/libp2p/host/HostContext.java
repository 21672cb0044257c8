package io.grapevine.libp2p.host;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.Resources;

/** The components and settings shared within one host. */
record HostContext(
    KeyPair keyPair,
    HostConfig config,
    HostObserver observer,
    Resources resources,
    Refusals refusals,
    ConnectionTable table,
    PeerStore store,
    Protocols protocols) {

  PeerId self() {
    return keyPair.peerId();
  }

  HostConfig.Times times() {
    return config.times();
  }
}
