package io.grapevine.network.membership;

import io.grapevine.coordination.PeerNames;
import io.grapevine.libp2p.host.ConnectionSnapshot;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.PeerListener;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.multiformats.Multihash;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.KeyChange;
import io.grapevine.membership.KeyHistory;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.network.membership.MembershipFile.Content;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The membership of this process's peers in a private network: its keys, invitations and removals.
 * A change of the key is sent to all connected members at once, and to others when they connect.
 * Safe for use by many threads.
 */
public final class Membership implements PrivateNetwork, NetworkMembers {
  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);
  private static final int STREAMS_PER_PEER = 2;
  private static final int PARALLEL = 16;
  private static final Duration LIMIT = Duration.ofSeconds(10);

  /** Addresses of members for the next start, the latest ones. */
  private static final int ADDRESSES_MAX = 16;

  /** Of these for one member, which may have moved. */
  private static final int ADDRESSES_PER_MEMBER = 4;

  /**
   * Peers in a row that close a new connection at once, after which the operator gets a warning.
   */
  private static final int REFUSALS_MAX = 3;

  private final @Nullable MembershipFile file;
  private final String whyFixed;
  private final SecureRandom random = new SecureRandom();
  private final KeyExchange exchange = new KeyExchange(this::history, this::learn);
  private final Semaphore streams = new Semaphore(PARALLEL);
  private final Set<PeerId> met = ConcurrentHashMap.newKeySet();
  private final AtomicInteger refusals = new AtomicInteger();
  private final List<Host> hosts = new CopyOnWriteArrayList<>();
  private final ReentrantLock lock = new ReentrantLock();

  /** Guarded by the lock for writing. */
  private volatile Content content;

  private volatile @Nullable PeerNames names;

  private Membership(Content content, @Nullable MembershipFile file, String whyFixed) {
    this.content = content;
    this.file = file;
    this.whyFixed = whyFixed;
  }

  /** No private network: all peers may connect. */
  public static Membership open() {
    return new Membership(
        new Content(KeyHistory.NONE, List.of()),
        null,
        "This peer has no private network: it listens on loopback only, or it is set to be open"
            + " to all. Let it listen at another address without grapevine.network.open.");
  }

  /**
   * A network whose key the operator distributes.
   *
   * @param source of the key, for messages
   */
  public static Membership given(PreSharedKey key, String source) {
    return new Membership(
        new Content(KeyHistory.joined(key), List.of()),
        null,
        "The key of this network comes from %s. Put a new key there for all peers but the removed one, and restart them."
            .formatted(source));
  }

  /** A network whose keys this peer stores in its own file. */
  public static Membership kept(MembershipFile file, Content content) {
    return new Membership(
        content,
        file,
        "This peer has met no member yet that knows the history of the key. Connect it first. If"
            + " the other peers have their key from a file, change it there.");
  }

  /**
   * Exchanges changes with the peers of a host that uses this private network.
   *
   * @param known the known members
   */
  public void serve(Host host, PeerNames known) {
    hosts.add(host);
    if (file == null) {
      return;
    }
    if (names == null) {
      names = known;
    }
    host.register(new ProtocolBinding(KeyExchange.PROTOCOL, STREAMS_PER_PEER, this::answer));
    host.addListener(
        new PeerListener() {
          @Override
          public void peerIdentified(PeerId peer, Set<String> protocols) {
            // Writes a file, which a listener may not wait for.
            Thread.ofVirtual().name("grapevine-members").start(() -> remember(host, peer));
            if (protocols.contains(KeyExchange.PROTOCOL)) {
              ask(host, peer);
            } else {
              met.add(peer);
            }
          }

          @Override
          public void peerDisconnected(PeerId peer) {
            if (!met.remove(peer)) {
              refused(peer);
            }
          }
        });
  }

  private KeyHistory history() {
    return content.history();
  }

  @Override
  public List<PreSharedKey> keys() {
    return history().keys();
  }

  @Override
  public boolean admits(PeerId peer, PreSharedKey key) {
    return history().admits(peer, key);
  }

  /** Addresses of members to dial at the start. */
  public List<Multiaddr> addresses() {
    return content.addresses();
  }

  @Override
  public boolean isPrivate() {
    return !keys().isEmpty();
  }

  @Override
  public Invitation invite() throws MembershipException {
    if (!isPrivate() || hosts.isEmpty()) {
      throw new MembershipException(whyFixed);
    }
    if (history().openKey().isEmpty()) {
      change(Set.of());
    }
    Host host = hosts.getFirst();
    PreSharedKey key = history().openKey().orElseThrow();
    return new Invitation(key, host.peerId(), ReachableAddresses.among(host.addresses()));
  }

  @Override
  public void remove(PeerId peer) throws MembershipException {
    if (file == null || !history().isComplete()) {
      throw new MembershipException(whyFixed);
    }
    change(Set.of(peer));
  }

  @Override
  public Set<PeerId> removed() {
    Set<PeerId> removed = new LinkedHashSet<>(history().removed());
    hosts.forEach(host -> removed.removeAll(host.connectedPeers()));
    return removed;
  }

  private void change(Set<PeerId> removed) throws MembershipException {
    if (history().isFull()) {
      throw new MembershipException(
          "This network has had %d keys, the limit. Begin a new one: remove %s at one peer, restart it and invite the others."
              .formatted(KeyHistory.CHANGES_MAX, file == null ? "" : file.path()));
    }
    LinkedHashSet<PeerId> members = new LinkedHashSet<>();
    PeerNames known = names;
    if (known != null) {
      members.addAll(known.peers());
    }
    members.removeAll(removed());
    for (Host host : hosts) {
      members.addAll(host.connectedPeers());
      members.addLast(host.peerId());
    }
    learn(List.of(history().next(PreSharedKey.generate(random), removed, members)));
  }

  /** Stores new changes and sends them to the connected members. */
  private void learn(Collection<KeyChange> changes) {
    lock.lock();
    try {
      KeyHistory before = history();
      KeyHistory after = before.with(changes);
      if (after == before) {
        return;
      }
      save(new Content(after, content.addresses()));
      after.removed().stream()
          .filter(peer -> !before.removed().contains(peer))
          .forEach(peer -> LOG.info("{} was removed from this network", label(peer)));
    } finally {
      lock.unlock();
    }
    hosts.forEach(host -> host.connectedPeers().forEach(peer -> ask(host, peer)));
  }

  private String label(PeerId peer) {
    PeerNames known = names;
    return known == null ? peer.toString() : known.label(peer);
  }

  private void save(Content next) {
    content = next;
    if (file != null) {
      try {
        file.save(next);
      } catch (IOException full) {
        LOG.error(
            "The keys of this network cannot be written to {}: {}. Correct that, or a restart of"
                + " this peer loses the last change.",
            file.path(),
            full.toString());
      }
    }
  }

  private void answer(Stream stream) throws IOException {
    stream.readTimeout(LIMIT);
    exchange.answer(stream);
    met(stream.remotePeer());
  }

  private void ask(Host host, PeerId peer) {
    if (!host.peerStore().protocols(peer).contains(KeyExchange.PROTOCOL)) {
      return;
    }
    Thread.ofVirtual()
        .name("grapevine-network-keys")
        .start(
            () -> {
              try {
                streams.acquire();
                try (Stream stream = host.open(peer, List.of(KeyExchange.PROTOCOL), LIMIT)) {
                  stream.readTimeout(LIMIT);
                  exchange.ask(stream);
                  met(peer);
                } finally {
                  streams.release();
                }
              } catch (IOException failed) {
                LOG.debug("The exchange of network keys with {} failed", peer, failed);
              } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
              }
            });
  }

  private void met(PeerId peer) {
    met.add(peer);
    refusals.set(0);
  }

  /** The other side closed the connection after the handshake, before an exchange of keys. */
  private void refused(PeerId peer) {
    if (refusals.incrementAndGet() == REFUSALS_MAX) {
      LOG.warn(
          "Other peers, the last one is {}, close the connection at once. This machine was removed"
              + " from the network, or its invitation is out of date. Run invite at a member and"
              + " join here with the new line.",
          label(peer));
    }
  }

  /** Stores the address of a member, so that a restart does not depend on a single one. */
  private void remember(Host host, PeerId peer) {
    if (hosts.stream().anyMatch(own -> own.peerId().equals(peer))) {
      return;
    }
    Multihash id = peer.toMultihash();
    List<Multiaddr> places =
        host.connections().stream()
            .filter(connection -> connection.peer().equals(peer))
            .flatMap(connection -> places(host, connection).stream())
            .map(place -> place.withPeer(id))
            .toList();
    lock.lock();
    try {
      LinkedHashSet<Multiaddr> all = new LinkedHashSet<>(places);
      all.addAll(content.addresses());
      all.removeAll(
          all.stream()
              .filter(place -> place.equals(place.withPeer(id)))
              .skip(ADDRESSES_PER_MEMBER)
              .toList());
      List<Multiaddr> kept = all.stream().limit(ADDRESSES_MAX).toList();
      if (!Set.copyOf(kept).equals(Set.copyOf(content.addresses()))) {
        save(new Content(history(), kept));
      }
    } finally {
      lock.unlock();
    }
  }

  /** The dialled address, or those that the other peer claims at the IP address that it has. */
  private static List<Multiaddr> places(Host host, ConnectionSnapshot connection) {
    if (connection.outbound()) {
      return List.of(connection.address());
    }
    return host.peerStore().addresses(connection.peer()).stream()
        .filter(claimed -> claimed.ip().isPresent())
        .filter(claimed -> claimed.ip().equals(connection.address().ip()))
        .toList();
  }
}
