package io.grapevine.libp2p.host;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.MuxConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * All connections, by peer. Events are queued while the table's lock is held, so they are in the
 * same order as the changes. Queries do not take the lock, so a listener can call them without
 * deadlock while the event queue is full.
 */
final class ConnectionTable {
  private final Map<PeerId, List<PeerLink>> linksByPeer = new ConcurrentHashMap<>();
  private final Map<PeerId, Identity> identified = new HashMap<>();
  private final PeerEvents events;
  private volatile Consumer<PeerLink> whenStarted = link -> {};
  private boolean closed;

  private record Identity(Set<String> protocols, Set<Multiaddr> addresses) {}

  ConnectionTable(PeerEvents events) {
    this.events = events;
  }

  /** Sets the callback that is invoked after each connection has started. */
  void onStarted(Consumer<PeerLink> action) {
    whenStarted = action;
  }

  void started(PeerLink link) {
    whenStarted.accept(link);
  }

  /** Adds a connection. Returns false if the host is closing. */
  synchronized boolean add(PeerLink link) {
    if (closed) {
      return false;
    }
    List<PeerLink> links = new ArrayList<>(links(link.peer()));
    links.add(link);
    links.sort(PeerLink.preferredFirst());
    linksByPeer.put(link.peer(), List.copyOf(links));
    if (links.size() == 1) {
      events.publish(listener -> listener.peerConnected(link.peer()));
    }
    return true;
  }

  /** Removes a connection. Returns false if it was not in the table. */
  synchronized boolean remove(PeerLink link) {
    List<PeerLink> links = new ArrayList<>(links(link.peer()));
    if (!links.remove(link)) {
      return false;
    }
    if (links.isEmpty()) {
      linksByPeer.remove(link.peer());
      identified.remove(link.peer());
      events.publish(listener -> listener.peerDisconnected(link.peer()));
    } else {
      linksByPeer.put(link.peer(), List.copyOf(links));
    }
    return true;
  }

  /**
   * Notifies listeners of an Identify result, if the peer is still connected and the result has
   * changed.
   */
  synchronized void identified(PeerId peer, Set<String> protocols, List<Multiaddr> stated) {
    if (!isConnected(peer)) {
      return;
    }
    Set<Multiaddr> addresses = new HashSet<>(stated);
    links(peer).forEach(link -> addresses.add(link.address()));
    Identity before = identified.put(peer, new Identity(protocols, addresses));
    if (before == null || !before.protocols().equals(protocols)) {
      events.publish(listener -> listener.peerIdentified(peer, protocols));
    }
    if (before == null || !before.addresses().equals(addresses)) {
      events.publish(listener -> listener.peerLocated(peer));
    }
  }

  /** The connections of a peer, the preferred one first. */
  List<PeerLink> links(PeerId peer) {
    return linksByPeer.getOrDefault(peer, List.of());
  }

  /** The preferred connection of a peer on which streams can be opened. */
  Optional<PeerLink> usable(PeerId peer) {
    return forStreams(peer).stream().filter(link -> link.connection().usable()).findFirst();
  }

  /**
   * Returns a peer's connections, with the best one for new streams first. Connections that have
   * been silent since the peer reconnected come last, because they may be dead.
   */
  List<PeerLink> forStreams(PeerId peer) {
    List<PeerLink> links = links(peer);
    if (links.size() > 1 && links.getLast().mayBeCopyOf(links.getFirst())) {
      return links;
    }
    List<PeerLink> silent = PeerLink.silentSinceTheLatest(links);
    return Stream.concat(links.stream().filter(link -> !silent.contains(link)), silent.stream())
        .toList();
  }

  /** Returns the best direct connection to a peer on which streams can be opened. */
  Optional<PeerLink> direct(PeerId peer) {
    return forStreams(peer).stream()
        .filter(link -> !link.isRelayed() && link.connection().usable())
        .findFirst();
  }

  Optional<PeerLink> find(MuxConnection connection) {
    return links(connection.remotePeer()).stream()
        .filter(link -> link.connection() == connection)
        .findFirst();
  }

  List<PeerLink> all() {
    return linksByPeer.values().stream().flatMap(List::stream).toList();
  }

  Set<PeerId> peers() {
    return Set.copyOf(linksByPeer.keySet());
  }

  boolean isConnected(PeerId peer) {
    return linksByPeer.containsKey(peer);
  }

  /** Gracefully closes all connections to a peer in the background. */
  List<Thread> disconnect(PeerId peer) {
    return links(peer).stream()
        .map(link -> Thread.ofVirtual().name("libp2p-goodbye").start(link.connection()::close))
        .toList();
  }

  /**
   * Rejects further connections and gracefully closes the existing ones.
   *
   * @param limit the maximum time to wait for each connection
   */
  void close(Duration limit) {
    synchronized (this) {
      closed = true;
    }
    List<Thread> goodbyes = peers().stream().flatMap(peer -> disconnect(peer).stream()).toList();
    try {
      for (Thread goodbye : goodbyes) {
        goodbye.join(limit);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
