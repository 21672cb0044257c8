package io.grapevine.libp2p.host;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.AddressScope;
import io.grapevine.libp2p.resources.SourceAddress;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits dials of addresses that other peers have stated. A peer can state the address of a third
 * party and so make this host connect there. Hence an address must be in the scope of this host,
 * and there is a budget for each destination, for each peer that states addresses, and for all
 * destinations where no peer was ever met. The policy checks the IP address that is dialled next,
 * so a name cannot resolve to another one after the check. Safe for use by many threads.
 */
final class DialPolicy {
  /** Dials in a row that may fail, of one peer and at one destination, before there are pauses. */
  static final int FAILURES_FREE = 8;

  /** Dials per minute to destinations where no peer was met. */
  static final int STRANGERS_PER_MINUTE = 60;

  private static final long FIRST_PAUSE = Duration.ofSeconds(5).toNanos();
  private static final long LONGEST_PAUSE = Duration.ofMinutes(1).toNanos();
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();
  private static final int MAX_DOUBLINGS = 4;
  private static final int MAX_REMEMBERED = 4_096;

  private final PeerStore store;
  private final Supplier<List<Multiaddr>> own;
  private final LongSupplier nanoTime;

  /** By peer and by destination, since the last success. */
  private final SequencedMap<Object, Failures> failures = new LinkedHashMap<>();

  private final SequencedSet<SourceAddress> met = new LinkedHashSet<>();
  private final Deque<Long> strangers = new ArrayDeque<>();

  /**
   * @param count the number of dials that have not succeeded, running ones included
   * @param until the time before which no dial is allowed
   */
  private record Failures(int count, long until) {}

  /**
   * @param store the peer store, which knows which addresses the owner of this host named
   * @param own the addresses that this host announces
   */
  DialPolicy(PeerStore store, Supplier<List<Multiaddr>> own, LongSupplier nanoTime) {
    this.store = store;
    this.own = own;
    this.nanoTime = nanoTime;
  }

  /**
   * Whether to dial now; if so, the dial counts.
   *
   * @param peer the peer that is expected there; empty if the owner of this host named the address
   * @param stated the address as it was stated, perhaps a name
   * @param ip the IP address to which the stated address resolves
   */
  boolean permits(Optional<PeerId> peer, Multiaddr stated, InetAddress ip) {
    if (peer.isEmpty() || store.isTrusted(peer.get(), stated)) {
      return true;
    }
    List<Multiaddr> ours = own.get();
    if (!AddressScope.of(ours).admits(Multiaddr.ofTcp(ip, stated.tcpPort().orElse(0)))) {
      return false;
    }
    // Peers on one machine, for trying things out.
    boolean isThisMachine =
        ip.isLoopbackAddress()
            && ours.stream().anyMatch(address -> address.ip().filter(ip::equals).isPresent());
    return isThisMachine || take(peer.get(), SourceAddress.of(ip));
  }

  private synchronized boolean take(PeerId peer, SourceAddress destination) {
    long now = nanoTime.getAsLong();
    if (isPaused(peer, now) || isPaused(destination, now)) {
      return false;
    }
    if (!met.contains(destination) && !takeStranger(now)) {
      return false;
    }
    count(peer, now);
    count(destination, now);
    return true;
  }

  private boolean isPaused(Object key, long now) {
    Failures known = failures.get(key);
    return known != null && known.count >= FAILURES_FREE && known.until - now > 0;
  }

  private boolean takeStranger(long now) {
    while (!strangers.isEmpty() && now - strangers.getFirst() > MINUTE) {
      strangers.removeFirst();
    }
    return strangers.size() < STRANGERS_PER_MINUTE && strangers.add(now);
  }

  private void count(Object key, long now) {
    @Nullable Failures before = failures.remove(key);
    int count = before == null ? 1 : before.count + 1;
    int doublings = Math.clamp((long) count - FAILURES_FREE, 0, MAX_DOUBLINGS);
    long pause = Math.min(FIRST_PAUSE << doublings, LONGEST_PAUSE);
    failures.putLast(key, new Failures(count, now + pause));
    if (failures.size() > MAX_REMEMBERED) {
      failures.pollFirstEntry();
    }
  }

  /** This machine is in another network, so the former failures mean nothing. */
  synchronized void forgetFailures() {
    failures.clear();
  }

  /** A peer proved who it is on a connection with this address, dialled by either side. */
  synchronized void reached(PeerId peer, InetAddress ip) {
    SourceAddress place = SourceAddress.of(ip);
    failures.remove(peer);
    failures.remove(place);
    met.addLast(place);
    if (met.size() > MAX_REMEMBERED) {
      met.removeFirst();
    }
  }
}
