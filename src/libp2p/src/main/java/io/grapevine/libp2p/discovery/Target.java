package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;

/** The target of a dial. */
sealed interface Target {
  /** A peer, at any address. */
  record ToPeer(PeerId peer) implements Target {}

  /** Any peer at this address, which is an IP address and a port. */
  record ToAddress(Multiaddr address) implements Target {}
}
