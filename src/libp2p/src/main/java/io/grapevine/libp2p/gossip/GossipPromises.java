package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * Tracks one message id from each IWANT. A peer that advertised a message and does not send it in
 * time has broken its promise, which counts as misbehaviour. Receiving the message from any peer
 * fulfils all promises for it.
 */
final class GossipPromises {

  private final int capacity;
  private final Map<MessageId, Map<PeerId, Instant>> promises = new LinkedHashMap<>();
  private int size;

  /**
   * @param capacity the maximum number of promises to track; further ones are ignored
   */
  GossipPromises(int capacity) {
    this.capacity = capacity;
  }

  /**
   * Records that the peer must send the message before the deadline. An existing promise keeps its
   * deadline.
   */
  void expect(MessageId id, PeerId peer, Instant deadline) {
    if (size >= capacity) {
      return;
    }
    Map<PeerId, Instant> peers = promises.computeIfAbsent(id, _ -> new LinkedHashMap<>());
    if (peers.putIfAbsent(peer, deadline) == null) {
      size++;
    }
  }

  /** Removes all promises for a message that has arrived. */
  void fulfilled(MessageId id) {
    Map<PeerId, Instant> kept = promises.remove(id);
    size -= kept == null ? 0 : kept.size();
  }

  /** Forgets the promises of a disconnected peer. */
  void forget(PeerId gone) {
    removeIf((peer, deadline) -> peer.equals(gone));
  }

  /** Removes the overdue promises and counts them by peer. */
  Map<PeerId, Integer> takeBroken(Instant now) {
    Map<PeerId, Integer> broken = new LinkedHashMap<>();
    removeIf(
        (peer, deadline) -> {
          boolean isOverdue = deadline.isBefore(now);
          if (isOverdue) {
            broken.merge(peer, 1, Integer::sum);
          }
          return isOverdue;
        });
    return broken;
  }

  int size() {
    return size;
  }

  private void removeIf(BiPredicate<PeerId, Instant> condition) {
    for (Map<PeerId, Instant> peers : promises.values()) {
      size -= peers.size();
      peers.entrySet().removeIf(each -> condition.test(each.getKey(), each.getValue()));
      size += peers.size();
    }
    promises.values().removeIf(Map::isEmpty);
  }
}
