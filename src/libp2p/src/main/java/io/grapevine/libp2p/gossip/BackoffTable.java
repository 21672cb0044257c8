package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Tracks the GRAFT backoff for each topic and peer. Entries outlive subscriptions and connections,
 * because a peer could otherwise evade its backoff by reconnecting.
 */
final class BackoffTable {

  private final Duration longest;
  private final int capacity;

  // In insertion order. Extending a backoff does not move its entry.
  private final SequencedMap<Link, Instant> until = new LinkedHashMap<>();

  /**
   * @param longest the longest backoff that a peer may announce
   * @param capacity the maximum number of backoffs remembered; the oldest is dropped first
   */
  BackoffTable(Duration longest, int capacity) {
    this.longest = longest;
    this.capacity = capacity;
  }

  /** Starts or extends a backoff; a shorter one never replaces a longer one. */
  void add(String topic, PeerId peer, Duration backoff, Instant now) {
    Instant end = now.plus(backoff.compareTo(longest) > 0 ? longest : backoff);
    until.merge(new Link(topic, peer), end, (old, added) -> added.isAfter(old) ? added : old);
    if (until.size() > capacity) {
      until.pollFirstEntry();
    }
  }

  /**
   * Converts the backoff field of a PRUNE to a duration, capped at the maximum.
   *
   * @param seconds the backoff in seconds, as an unsigned number; 0 means {@code usual}
   */
  Duration announced(long seconds, Duration usual) {
    if (seconds == 0) {
      return usual;
    }
    boolean isTooLong = seconds < 0 || seconds > longest.toSeconds();
    return isTooLong ? longest : Duration.ofSeconds(seconds);
  }

  /** Whether the backoff is still running or expired less than {@code slack} ago. */
  boolean active(String topic, PeerId peer, Duration slack, Instant now) {
    Instant end = until.get(new Link(topic, peer));
    return end != null && end.plus(slack).isAfter(now);
  }

  /** Time until the backoff ends; zero when there is none. */
  Duration remaining(String topic, PeerId peer, Instant now) {
    Instant end = until.get(new Link(topic, peer));
    return end == null || !end.isAfter(now) ? Duration.ZERO : Duration.between(now, end);
  }

  /** Removes the backoffs that expired more than {@code slack} ago. */
  void expire(Duration slack, Instant now) {
    until.values().removeIf(end -> !end.plus(slack).isAfter(now));
  }

  int size() {
    return until.size();
  }

  private record Link(String topic, PeerId peer) {}
}
