package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Set;

/**
 * A peer, or an address of an unknown peer, that can be dialled.
 *
 * @param addresses the addresses at which the peer may be reachable, without a peer id
 * @param topics the topics that the peer has announced as its subscriptions
 * @param sequence the sequence number of the announced peer record, which increases with each
 *     restart, or 0 if there is no record
 */
record DialCandidate(
    Target target, List<Multiaddr> addresses, Source source, Set<String> topics, long sequence) {

  DialCandidate {
    addresses = List.copyOf(addresses);
  }

  static DialCandidate ofPeer(PeerId peer, List<Multiaddr> addresses, Source source) {
    return new DialCandidate(new Target.ToPeer(peer), addresses, source, Set.of(), 0);
  }

  /** Creates a candidate from an address, which may or may not end in a peer id. */
  static DialCandidate ofAddress(Multiaddr address, Source source) {
    Multiaddr place = address.withoutPeer();
    Target target =
        PeerId.at(address).<Target>map(Target.ToPeer::new).orElse(new Target.ToAddress(place));
    return new DialCandidate(target, List.of(place), source, Set.of(), 0);
  }

  static DialCandidate announced(PeerRecord signed, Set<String> topics) {
    return new DialCandidate(
        new Target.ToPeer(signed.peerId()),
        signed.addresses(),
        Source.ANNOUNCED,
        Set.copyOf(topics),
        signed.sequence());
  }

  DialCandidate at(Target other, List<Multiaddr> places) {
    return new DialCandidate(other, places, source, topics, sequence);
  }
}
