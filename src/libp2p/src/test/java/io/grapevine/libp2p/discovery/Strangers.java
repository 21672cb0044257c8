package io.grapevine.libp2p.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Set;

/** Peers that announce themselves. */
final class Strangers {
  static final String ECHO = "echo";
  static final String SCRAPE = "web-scrape";

  private Strangers() {}

  static PeerId peer(int number) {
    return PeerId.ofPublicKey(("key of peer " + number).getBytes(UTF_8));
  }

  /** Does this work, at an address of its own. */
  static DialCandidate at(int number, String... types) {
    return announced(
        peer(number), Set.of(types), 1, List.of(place(number >> 8, number & 0xff, 4001)));
  }

  /** The same after a restart. */
  static DialCandidate renewed(DialCandidate before) {
    return announced(idOf(before), before.topics(), before.sequence() + 1, before.addresses());
  }

  static Multiaddr place(int network, int machine, int port) {
    return Peers.address("/ip4/10.1.%d.%d/tcp/%d".formatted(network, machine, port));
  }

  static DialCandidate announced(
      PeerId peer, Set<String> topics, long sequence, List<Multiaddr> addresses) {
    return DialCandidate.announced(new PeerRecord(peer, sequence, addresses), topics);
  }

  static PeerId idOf(DialCandidate candidate) {
    return ((Target.ToPeer) candidate.target()).peer();
  }
}
