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
 * Rate-limits dials to addresses that other peers have advertised. A malicious peer could advertise
 * a third party's address to make this host connect there. Therefore the address must be within
 * this host's {@code AddressScope}, and there are budgets per destination, per peer, and for all
 * destinations at which no peer has been reached before. The policy checks the resolved IP address
 * that is about to be dialled, which prevents DNS rebinding. Thread-safe.
 */
final class DialPolicy {
  /** Number of consecutive failed dials per peer and per destination before a backoff applies. */
  static final int FAILURES_FREE = 8;

  /**
   * Maximum number of dials per minute to destinations at which no peer has been reached before.
   */
  static final int NEW_DESTINATIONS_PER_MINUTE = 60;

  private static final long INITIAL_BACKOFF = Duration.ofSeconds(5).toNanos();
  private static final long MAX_BACKOFF = Duration.ofMinutes(1).toNanos();
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();
  private static final int MAX_DOUBLINGS = 4;
  private static final int MAX_REMEMBERED = 4_096;

  private final PeerStore store;
  private final Supplier<List<Multiaddr>> own;
  private final LongSupplier nanoTime;

  /** The failures since the last success, keyed both by peer and by destination. */
  private final SequencedMap<Object, Failures> failures = new LinkedHashMap<>();

  private final SequencedSet<SourceAddress> knownDestinations = new LinkedHashSet<>();
  private final Deque<Long> newDestinationDials = new ArrayDeque<>();

  /**
   * @param count the number of dials that have not succeeded, including those in progress
   * @param until the time before which no dial is allowed
   */
  private record Failures(int count, long until) {}

  /**
   * @param store the peer store, which knows which addresses the application has supplied
   * @param own the addresses that this host announces
   */
  DialPolicy(PeerStore store, Supplier<List<Multiaddr>> own, LongSupplier nanoTime) {
    this.store = store;
    this.own = own;
    this.nanoTime = nanoTime;
  }

  /**
   * Whether the dial is allowed now. If so, it is charged to the budgets.
   *
   * @param peer the peer expected at the address; empty if the application supplied the address
   * @param stated the address as it was advertised, which may be a DNS name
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
    // Exempt peers on the same machine, which is common in local testing.
    boolean isThisMachine =
        ip.isLoopbackAddress()
            && ours.stream().anyMatch(address -> address.ip().filter(ip::equals).isPresent());
    return isThisMachine || tryAcquire(peer.get(), SourceAddress.of(ip));
  }

  private synchronized boolean tryAcquire(PeerId peer, SourceAddress destination) {
    long now = nanoTime.getAsLong();
    if (isBackingOff(peer, now) || isBackingOff(destination, now)) {
      return false;
    }
    if (!knownDestinations.contains(destination) && !tryAcquireNewDestination(now)) {
      return false;
    }
    count(peer, now);
    count(destination, now);
    return true;
  }

  private boolean isBackingOff(Object key, long now) {
    Failures known = failures.get(key);
    return known != null && known.count >= FAILURES_FREE && known.until - now > 0;
  }

  private boolean tryAcquireNewDestination(long now) {
    while (!newDestinationDials.isEmpty() && now - newDestinationDials.getFirst() > MINUTE) {
      newDestinationDials.removeFirst();
    }
    return newDestinationDials.size() < NEW_DESTINATIONS_PER_MINUTE && newDestinationDials.add(now);
  }

  private void count(Object key, long now) {
    @Nullable Failures before = failures.remove(key);
    int count = before == null ? 1 : before.count + 1;
    int doublings = Math.clamp((long) count - FAILURES_FREE, 0, MAX_DOUBLINGS);
    long backoff = Math.min(INITIAL_BACKOFF << doublings, MAX_BACKOFF);
    failures.putLast(key, new Failures(count, now + backoff));
    if (failures.size() > MAX_REMEMBERED) {
      failures.pollFirstEntry();
    }
  }

  /** Clears all failures, which are no longer meaningful after a network change. */
  synchronized void forgetFailures() {
    failures.clear();
  }

  /** Records a successful handshake with a peer at this address, whichever side dialled. */
  synchronized void reached(PeerId peer, InetAddress ip) {
    SourceAddress place = SourceAddress.of(ip);
    failures.remove(peer);
    failures.remove(place);
    knownDestinations.addLast(place);
    if (knownDestinations.size() > MAX_REMEMBERED) {
      knownDestinations.removeFirst();
    }
  }
}
