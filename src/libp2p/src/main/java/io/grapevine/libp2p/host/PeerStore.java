package io.grapevine.libp2p.host;

import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Stores the addresses, protocols and agent versions that peers have reported about themselves and
 * each other. None of this is verified before a handshake. The number of peers and of addresses per
 * peer is bounded: the oldest entry is evicted, unless its peer is connected. Thread-safe.
 */
public final class PeerStore {
  /** Maximum number of addresses stored per peer. */
  static final int MAX_ADDRESSES = 16;

  /** Maximum total length of the protocol ids stored per peer, in characters. */
  private static final int MAX_PROTOCOL_CHARS = 4096;

  private static final Entry UNKNOWN = new Entry();

  private final LinkedHashMap<PeerId, Entry> entries = new LinkedHashMap<>();
  private final int maxPeers;
  private final LongSupplier nanoTime;
  private final Predicate<PeerId> connected;

  private static final class Entry {
    private final LinkedHashMap<Multiaddr, Long> expiryByAddress = new LinkedHashMap<>();

    /** Addresses supplied by the application, rather than learned from other peers. */
    private final Set<Multiaddr> trusted = new HashSet<>();

    private Set<String> protocols = Set.of();
    private String agent = "";
    private String dialFailure = "";
    private long recordSequence = -1;
  }

  PeerStore(int maxPeers, LongSupplier nanoTime, Predicate<PeerId> connected) {
    this.maxPeers = maxPeers;
    this.nanoTime = nanoTime;
    this.connected = connected;
  }

  /**
   * Stores addresses for at least {@code life}, without their trailing peer id. If there are too
   * many, the oldest are evicted.
   */
  public synchronized void addAddresses(
      PeerId peer, Collection<Multiaddr> addresses, Duration life) {
    if (!addresses.isEmpty()) {
      Entry entry = touch(peer);
      addresses.forEach(address -> keep(entry, address.withoutPeer(), life));
    }
  }

  /** Stores addresses supplied by the application. These are exempt from the dial rate limits. */
  synchronized void addTrusted(PeerId peer, Collection<Multiaddr> addresses, Duration life) {
    addAddresses(peer, addresses, life);
    Entry entry = touch(peer);
    addresses.forEach(address -> entry.trusted.add(address.withoutPeer()));
    entry.trusted.retainAll(entry.expiryByAddress.keySet());
  }

  /** Whether the address was supplied by the application. */
  synchronized boolean isTrusted(PeerId peer, Multiaddr address) {
    return entry(peer).trusted.contains(address.withoutPeer());
  }

  /**
   * Stores the addresses of a verified peer record. Returns false if a newer record is already
   * known.
   */
  public synchronized boolean accept(PeerRecord record, Duration life) {
    Entry entry = touch(record.peerId());
    if (record.sequence() < entry.recordSequence) {
      return false;
    }
    if (record.sequence() > entry.recordSequence) {
      entry.recordSequence = record.sequence();
      entry.expiryByAddress.clear();
    }
    record.addresses().forEach(address -> keep(entry, address.withoutPeer(), life));
    return true;
  }

  /**
   * Extends the TTL of a disconnecting peer's addresses to at least {@code life}, so that it can be
   * dialled again.
   */
  synchronized void disconnecting(PeerId peer, Duration life) {
    long end = nanoTime.getAsLong() + life.toNanos();
    entry(peer)
        .expiryByAddress
        .replaceAll((_, expiry) -> expiry - end > 0 ? expiry : Long.valueOf(end));
  }

  /**
   * Returns the peer's unexpired addresses, newest first and without a peer id. Addresses do not
   * expire while the peer is connected.
   */
  public synchronized List<Multiaddr> addresses(PeerId peer) {
    long now = nanoTime.getAsLong();
    Entry entry = entry(peer);
    if (!connected.test(peer)) {
      entry.expiryByAddress.values().removeIf(expiry -> expiry - now <= 0);
    }
    return List.copyOf(entry.expiryByAddress.sequencedKeySet().reversed());
  }

  /** Returns the protocols that the peer has advertised, which may be none. */
  public synchronized Set<String> protocols(PeerId peer) {
    return entry(peer).protocols;
  }

  /** Returns the peer's self-reported agent version, or an empty string if it is unknown. */
  public synchronized String agent(PeerId peer) {
    return entry(peer).agent;
  }

  /**
   * Returns why the last dial to the peer failed, or an empty string if none has failed since it
   * last connected.
   */
  synchronized String dialFailure(PeerId peer) {
    return entry(peer).dialFailure;
  }

  synchronized void dialFailed(PeerId peer, String why) {
    Entry entry = entries.get(peer);
    if (entry != null) {
      entry.dialFailure = why;
    }
  }

  /**
   * Whether the peer identifies itself as js-libp2p, which deviates from the specifications in
   * places.
   */
  boolean isJs(PeerId peer) {
    return agent(peer).contains("js-libp2p/");
  }

  /** All known peers, the least recently updated first. */
  public synchronized List<PeerId> peers() {
    return List.copyOf(entries.keySet());
  }

  synchronized void identified(PeerId peer, Set<String> protocols, String agent) {
    Entry entry = touch(peer);
    entry.protocols = bounded(protocols);
    entry.agent = agent;
  }

  /**
   * Truncates the protocol list to the size limit, since a peer can send up to 64 KiB of protocol
   * ids.
   */
  private static Set<String> bounded(Set<String> protocols) {
    Set<String> kept = new LinkedHashSet<>();
    int chars = 0;
    for (String protocol : protocols) {
      chars += protocol.length();
      if (chars > MAX_PROTOCOL_CHARS) {
        break;
      }
      kept.add(protocol);
    }
    return Set.copyOf(kept);
  }

  /** Removes a protocol that the peer advertised but then rejected. */
  synchronized void forgetProtocol(PeerId peer, String protocol) {
    Entry entry = entries.get(peer);
    if (entry != null) {
      List<String> rest = new ArrayList<>(entry.protocols);
      rest.remove(protocol);
      entry.protocols = Set.copyOf(rest);
    }
  }

  private void keep(Entry entry, Multiaddr address, Duration life) {
    long expiry = nanoTime.getAsLong() + life.toNanos();
    Long known = entry.expiryByAddress.remove(address);
    entry.expiryByAddress.put(
        address, known != null && known - expiry > 0 ? known : Long.valueOf(expiry));
    if (entry.expiryByAddress.size() > MAX_ADDRESSES) {
      entry.expiryByAddress.pollFirstEntry();
    }
  }

  /** Returns the peer's entry, or a shared empty one. The result must not be modified. */
  private Entry entry(PeerId peer) {
    return entries.getOrDefault(peer, UNKNOWN);
  }

  private Entry touch(PeerId peer) {
    Entry entry = entries.remove(peer);
    entries.put(peer, entry == null ? new Entry() : entry);
    if (entries.size() > maxPeers) {
      entries.keySet().stream()
          .filter(candidate -> !candidate.equals(peer) && !connected.test(candidate))
          .findFirst()
          .ifPresent(entries::remove);
    }
    return entries.get(peer);
  }
}
