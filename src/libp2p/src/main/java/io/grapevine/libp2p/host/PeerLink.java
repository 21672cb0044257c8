package io.grapevine.libp2p.host;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.noise.Incarnation;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import io.grapevine.libp2p.resources.AddressScope;
import io.grapevine.libp2p.resources.Permit;
import io.grapevine.libp2p.transport.MuxConnection;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A connection in the table, with its address and its permit.
 *
 * @param reserved the permit of the connection; {@link #release} closes it
 * @param drainingSince when draining began, by the monotonic clock; 0 before
 * @param observed the address at which the peer sees this end, once Identify has reported it
 */
record PeerLink(
    MuxConnection connection,
    Multiaddr address,
    ConnectionPath path,
    PeerId self,
    Permit reserved,
    AtomicLong drainingSince,
    AtomicReference<Optional<Multiaddr>> observed) {
  PeerLink(
      MuxConnection connection,
      Multiaddr address,
      ConnectionPath path,
      PeerId self,
      Permit reserved) {
    this(
        connection,
        address,
        path,
        self,
        reserved,
        new AtomicLong(),
        new AtomicReference<>(Optional.empty()));
  }

  boolean isRelayed() {
    return path == ConnectionPath.RELAYED;
  }

  /**
   * Whether this host dialled an address at which the peer listens, so that others probably can.
   */
  boolean isDialled() {
    return path == ConnectionPath.DIRECT && connection.outbound();
  }

  static Comparator<PeerLink> oldestFirst() {
    return (one, other) -> one.connection.compareStart(other.connection);
  }

  /** Whether the other end of the socket has an address of the internet. */
  boolean isPublic() {
    return AddressScope.isPublic(connection.remote().getAddress());
  }

  /** The peer that relays this connection. */
  Optional<PeerId> relay() {
    return Circuit.relayOf(address);
  }

  /** The connection has ended. */
  void release() {
    reserved.close();
  }

  PeerId peer() {
    return connection.remotePeer();
  }

  /** Whether the peer belongs to the network by the key of this connection. */
  boolean isAdmittedBy(PrivateNetwork network) {
    return connection.networkKey().map(key -> network.admits(peer(), key)).orElse(true);
  }

  /**
   * Starts to drain the connection: it takes no new streams and closes after its last one. True for
   * the first caller.
   */
  boolean drain() {
    boolean isFirst = drainingSince.compareAndSet(0, System.nanoTime() | 1);
    if (isFirst) {
      connection.goAway();
    }
    return isFirst;
  }

  boolean isDraining() {
    return drainingSince.get() != 0;
  }

  /** Whether draining began longer ago than {@code time}. */
  boolean drainsLongerThan(Duration time) {
    return isDraining() && System.nanoTime() - drainingSince.get() > time.toNanos();
  }

  private @Nullable Incarnation incarnation() {
    return connection.noise().incarnation().orElse(null);
  }

  /**
   * Whether this connection may lead to a copy of the peer, because the process at the other one
   * has had no time to answer.
   */
  boolean mayBeCopyOf(PeerLink original) {
    return !Objects.equals(incarnation(), original.incarnation())
        && connection.age().compareTo(Duration.ofSeconds(1)) < 0;
  }

  private boolean dialedBySmallerPeer() {
    boolean selfSmaller = self.compareTo(peer()) < 0;
    return connection.outbound() == selfSmaller;
  }

  /**
   * Both ends sort their connections in the same order: direct ones before relayed ones, then those
   * that the peer with the smaller id dialled, then by the transcript of the handshake. If two
   * processes have the peer's key, those of the earlier one come before all.
   */
  static Comparator<PeerLink> preferredFirst() {
    return Comparator.comparing(
            PeerLink::incarnation, Comparator.nullsLast(Comparator.naturalOrder()))
        .thenComparing(PeerLink::isRelayed)
        .thenComparing(PeerLink::dialedBySmallerPeer, Comparator.reverseOrder())
        .thenComparing(link -> link.connection.noise().transcript(), Arrays::compareUnsigned);
  }

  /**
   * The connections with a peer on which nothing came since the latest one began. A peer whose
   * address has changed comes again, while its old connection still seems open at this end.
   */
  static List<PeerLink> silentSinceTheLatest(List<PeerLink> links) {
    if (links.size() < 2) {
      return List.of();
    }
    PeerLink latest = Collections.min(links, Comparator.comparing(link -> link.connection.age()));
    return links.stream()
        .filter(link -> !link.connection.hasAnsweredSince(latest.connection))
        .toList();
  }

  ConnectionSnapshot snapshot(PeerStore store) {
    return new ConnectionSnapshot(
        peer(), address, connection.outbound(), store.agent(peer()), path);
  }
}
