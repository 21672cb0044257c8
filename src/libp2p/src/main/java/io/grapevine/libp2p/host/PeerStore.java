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
 * The addresses, protocols and agents that peers have stated about themselves and each other. None
 * of it is proven before a handshake. The numbers of peers and of addresses per peer are bounded;
 * the oldest entry is dropped, unless its peer is connected. Safe for use by many threads.
 */
public final class PeerStore {
  /** Addresses remembered of one peer. */
  static final int MAX_ADDRESSES = 16;

  /** Protocols remembered of one peer, in characters. */
  private static final int MAX_PROTOCOL_CHARS = 4096;

  private static final Entry UNKNOWN = new Entry();

  private final LinkedHashMap<PeerId, Entry> entries = new LinkedHashMap<>();
  private final int maxPeers;
  private final LongSupplier nanoTime;
  private final Predicate<PeerId> connected;

  private static final class Entry {
    private final LinkedHashMap<Multiaddr, Long> expiryByAddress = new LinkedHashMap<>();

    /** Addresses that the owner of this host named. */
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
   * Keeps addresses for at least {@code life}; a trailing peer id is cut off. The latest addresses
   * replace older ones.
   */
  public synchronized void addAddresses(
      PeerId peer, Collection<Multiaddr> addresses, Duration life) {
    if (!addresses.isEmpty()) {
      Entry entry = touch(peer);
      addresses.forEach(address -> keep(entry, address.withoutPeer(), life));
    }
  }

  /**
   * Keeps addresses that the owner of this host names, so that they are dialled without a limit.
   */
  synchronized void addTrusted(PeerId peer, Collection<Multiaddr> addresses, Duration life) {
    addAddresses(peer, addresses, life);
    Entry entry = touch(peer);
    addresses.forEach(address -> entry.trusted.add(address.withoutPeer()));
    entry.trusted.retainAll(entry.expiryByAddress.keySet());
  }

  /** Whether the owner of this host named the address. */
  synchronized boolean isTrusted(PeerId peer, Multiaddr address) {
    return entry(peer).trusted.contains(address.withoutPeer());
  }

  /**
   * Takes the addresses of a record whose signature was checked; false if a newer record is known.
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
   * A connection with a peer is about to end. Its addresses are kept for at least {@code life} from
   * now on, so that it can be dialled again.
   */
  synchronized void disconnecting(PeerId peer, Duration life) {
    long end = nanoTime.getAsLong() + life.toNanos();
    entry(peer)
        .expiryByAddress
        .replaceAll((_, expiry) -> expiry - end > 0 ? expiry : Long.valueOf(end));
  }

  /**
   * Addresses that have not expired, the newest first, without peer id. Those of a connected peer
   * do not expire.
   */
  public synchronized List<Multiaddr> addresses(PeerId peer) {
    long now = nanoTime.getAsLong();
    Entry entry = entry(peer);
    if (!connected.test(peer)) {
      entry.expiryByAddress.values().removeIf(expiry -> expiry - now <= 0);
    }
    return List.copyOf(entry.expiryByAddress.sequencedKeySet().reversed());
  }

  /** The protocols that the peer has named; empty if it has not named any. */
  public synchronized Set<String> protocols(PeerId peer) {
    return entry(peer).protocols;
  }

  /** The name that the peer gives its software, not proven; empty if unknown. */
  public synchronized String agent(PeerId peer) {
    return entry(peer).agent;
  }

  /** Why the latest dial of a peer failed; empty if there was none since it was connected. */
  synchronized String dialFailure(PeerId peer) {
    return entry(peer).dialFailure;
  }

  synchronized void dialFailed(PeerId peer, String why) {
    Entry entry = entries.get(peer);
    if (entry != null) {
      entry.dialFailure = why;
    }
  }

  /** Whether the peer calls itself js-libp2p, which deviates from the specifications in places. */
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

  /** The first protocols up to a limit; a peer can name 64 KiB of them. */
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

  /** Removes a protocol that the peer has named and then refused. */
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

  /** For reading only. */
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
