package io.grapevine.network.membership;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The hosts of this process, and the peers that they know. Thread-safe. */
final class LocalHosts {
  private final List<Host> hosts = new CopyOnWriteArrayList<>();
  private volatile @Nullable PeerNames names;

  void add(Host host) {
    hosts.add(host);
  }

  /** The addresses at which other machines may reach the first host. */
  List<Multiaddr> addresses() {
    return MemberAddresses.reachable(hosts.getFirst().addresses());
  }

  /**
   * Sets the directory of peer names, unless one is already set. Returns whether it was set by this
   * call.
   */
  boolean useNames(PeerNames known) {
    boolean isFirst = names == null;
    if (isFirst) {
      names = known;
    }
    return isFirst;
  }

  Optional<PeerNames> names() {
    return Optional.ofNullable(names);
  }

  boolean contains(PeerId peer) {
    return hosts.stream().anyMatch(host -> host.peerId().equals(peer));
  }

  boolean isConnected(PeerId peer) {
    return hosts.stream().anyMatch(host -> host.isConnected(peer));
  }

  /**
   * Returns the ids of the local hosts, plus their connected peers if {@code withConnected} is set.
   */
  Stream<PeerId> present(boolean withConnected) {
    return hosts.stream()
        .flatMap(
            host ->
                Stream.concat(
                    Stream.of(host.peerId()),
                    host.connectedPeers().stream().filter(_ -> withConnected)));
  }

  /**
   * Returns the known peers: first announced ones, then connected ones, and finally {@code self}.
   */
  SequencedSet<PeerId> known(PeerId self) {
    SequencedSet<PeerId> known = new LinkedHashSet<>();
    names().ifPresent(heard -> known.addAll(heard.peers()));
    hosts.forEach(host -> host.connectedPeers().forEach(known::addLast));
    known.addLast(self);
    return known;
  }
}
