package io.grapevine.jvmlibp2p;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.libp2p.core.crypto.KeyKt;
import io.libp2p.core.crypto.PrivKey;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Converts between the types of the built-in stack and those of jvm-libp2p. */
final class Translations {
  private Translations() {}

  static PeerId peerId(io.libp2p.core.PeerId theirs) {
    try {
      return PeerId.decode(theirs.getBytes());
    } catch (MalformedException impossible) {
      throw new IllegalStateException("cannot decode an authenticated peer id", impossible);
    }
  }

  static io.libp2p.core.PeerId peerId(PeerId ours) {
    return new io.libp2p.core.PeerId(ours.toBytes());
  }

  /** Converts this peer's existing key pair to the library's private key type. */
  static PrivKey privateKey(KeyPair keyPair) {
    return KeyKt.unmarshalPrivateKey(keyPair.encodedPrivateKey());
  }

  static Multiaddr address(io.libp2p.core.multiformats.Multiaddr theirs) {
    try {
      return Multiaddr.decode(theirs.serialize()).withoutPeer();
    } catch (MalformedException unknown) {
      throw new IllegalStateException("cannot decode the address " + theirs, unknown);
    }
  }

  /** Converts the addresses that the library can dial, and skips the others. */
  static io.libp2p.core.multiformats.Multiaddr[] addresses(Collection<Multiaddr> ours) {
    return ours.stream()
        .map(Multiaddr::withoutPeer)
        .filter(Multiaddr::isPlainTcp)
        .map(address -> io.libp2p.core.multiformats.Multiaddr.deserialize(address.toBytes()))
        .toArray(io.libp2p.core.multiformats.Multiaddr[]::new);
  }

  /** Converts the library's bound listen addresses to socket addresses. */
  static List<InetSocketAddress> sockets(Collection<io.libp2p.core.multiformats.Multiaddr> bound) {
    List<InetSocketAddress> sockets = new ArrayList<>();
    for (io.libp2p.core.multiformats.Multiaddr theirs : bound) {
      Multiaddr address = address(theirs);
      sockets.add(
          new InetSocketAddress(address.ip().orElseThrow(), address.tcpPort().orElseThrow()));
    }
    return sockets;
  }
}
