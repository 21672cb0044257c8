package io.grapevine.libp2p.gossip;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/** Detects duplicates by remembering each message id with the time at which it was first seen. */
final class SeenCache {

  private final Duration ttl;
  private final int capacity;

  /** The ids, oldest first. */
  private final SequencedMap<MessageId, Instant> seen = new LinkedHashMap<>();

  /**
   * @param capacity the maximum number of ids remembered; the oldest is dropped first
   */
  SeenCache(Duration ttl, int capacity) {
    this.ttl = ttl;
    this.capacity = capacity;
  }

  /**
   * Adds an id, and returns false if it was already present. Adding it again does not extend its
   * TTL.
   */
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

  /** Whether the id was seen within the TTL. */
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
