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
 * An entry in the connection table: a connection with its address and resource permit.
 *
 * @param reserved the permit of the connection; {@link #release} closes it
 * @param drainingSince when draining started, on the monotonic clock; 0 if it has not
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
   * Whether this host dialled the peer's listen address directly, which suggests that other peers
   * can too.
   */
  boolean isDialled() {
    return path == ConnectionPath.DIRECT && connection.outbound();
  }

  static Comparator<PeerLink> oldestFirst() {
    return (one, other) -> one.connection.compareStart(other.connection);
  }

  /** Whether the remote end of the socket has a public IP address. */
  boolean isPublic() {
    return AddressScope.isPublic(connection.remote().getAddress());
  }

  /** The peer that relays this connection. */
  Optional<PeerId> relay() {
    return Circuit.relayOf(address);
  }

  /** Releases the connection's permit after it has closed. */
  void release() {
    reserved.close();
  }

  PeerId peer() {
    return connection.remotePeer();
  }

  /** Whether the private network admits the peer with the key that this connection uses. */
  boolean isAdmittedBy(PrivateNetwork network) {
    return connection.networkKey().map(key -> network.admits(peer(), key)).orElse(true);
  }

  /**
   * Starts draining the connection: it accepts no new streams and closes after its last one.
   * Returns false if it was already draining.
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

  /** Whether the connection has been draining for longer than {@code time}. */
  boolean drainsLongerThan(Duration time) {
    return isDraining() && System.nanoTime() - drainingSince.get() > time.toNanos();
  }

  private @Nullable Incarnation incarnation() {
    return connection.noise().incarnation().orElse(null);
  }

  /**
   * Whether this connection may lead to a second process that uses the peer's key. This is the case
   * if its incarnation differs from the original's and it is too new for the duplicate check to
   * have finished.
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
   * Returns the order of preference, which is the same at both ends: direct connections before
   * relayed ones, then those dialled by the peer with the smaller id, then by handshake hash. If
   * two processes share the peer's key, the older process's connections come first.
   */
  static Comparator<PeerLink> preferredFirst() {
    return Comparator.comparing(
            PeerLink::incarnation, Comparator.nullsLast(Comparator.naturalOrder()))
        .thenComparing(PeerLink::isRelayed)
        .thenComparing(PeerLink::dialedBySmallerPeer, Comparator.reverseOrder())
        .thenComparing(link -> link.connection.noise().transcript(), Arrays::compareUnsigned);
  }

  /**
   * Returns the connections on which nothing has been received since the newest one was
   * established. This happens when a peer reconnects from a new address while its old connection
   * still appears open on this side.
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
