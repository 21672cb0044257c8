package io.grapevine.libp2p.gossip;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * The ids of known messages with the times of their first copies, by which duplicates are found.
 */
final class SeenCache {

  private final Duration ttl;
  private final int capacity;

  /** Insertion order is the order of age. */
  private final SequencedMap<MessageId, Instant> seen = new LinkedHashMap<>();

  /**
   * @param capacity the maximum number of ids remembered; the oldest is dropped first
   */
  SeenCache(Duration ttl, int capacity) {
    this.ttl = ttl;
    this.capacity = capacity;
  }

  /** Adds an id; false if it was known. A repeated id does not live longer. */
  boolean add(MessageId id, Instant now) {
    expire(now);
    if (seen.putIfAbsent(id, now) != null) {
      return false;
    }
    if (seen.size() > capacity) {
      seen.pollFirstEntry();
    }
    return true;
  }

  /** Whether the id was seen, unless that is too long ago. */
  boolean contains(MessageId id, Instant now) {
    Instant since = seen.get(id);
    return since != null && isAlive(since, now);
  }

  /** Removes an id whose message proved to be forged. */
  void forget(MessageId id) {
    seen.remove(id);
  }

  /** Drops the ids that are too old. */
  void expire(Instant now) {
    while (!seen.isEmpty() && !isAlive(seen.firstEntry().getValue(), now)) {
      seen.pollFirstEntry();
    }
  }

  int size() {
    return seen.size();
  }

  private boolean isAlive(Instant since, Instant now) {
    return since.plus(ttl).isAfter(now);
  }
}
