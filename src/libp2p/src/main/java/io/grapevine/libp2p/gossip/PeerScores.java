package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.gossip.config.ScoreConfig;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Computes each peer's score from its first deliveries (P2) and invalid messages (P4) per topic,
 * and from its behaviour penalty (P7). A negative score is retained for a while after a disconnect,
 * so that a peer cannot clear it by reconnecting.
 */
final class PeerScores {

  private final ScoreConfig config;
  private final Map<PeerId, PeerStats> peers = new LinkedHashMap<>();

  /** The disconnect times of the peers whose scores are retained, oldest first. */
  private final SequencedMap<PeerId, Instant> leftAt = new LinkedHashMap<>();

  private @Nullable Instant nextDecay;

  PeerScores(ScoreConfig config) {
    this.config = config;
  }

  /** Registers a connected peer, reusing its retained score if there is one. */
  void connected(PeerId peer) {
    peers.computeIfAbsent(peer, _ -> new PeerStats());
    leftAt.remove(peer);
  }

  /** Keeps the score of a disconnected peer only if it is negative. */
  void disconnected(PeerId peer, Instant now) {
    PeerStats stats = peers.get(peer);
    if (stats == null || leftAt.containsKey(peer)) {
      return;
    }
    // Credit for first deliveries does not survive a disconnect.
    stats.topics.values().forEach(topic -> topic.firstDeliveries = 0);
    if (score(stats) < 0) {
      leftAt.put(peer, now);
    } else {
      peers.remove(peer);
    }
    dropDisconnected(now);
  }

  /** Counts the first copy of a valid message (P2). */
  void firstDelivery(PeerId peer, String topic) {
    PeerStats stats = peers.get(peer);
    if (stats != null) {
      TopicStats counts = stats.topic(topic);
      counts.firstDeliveries = Math.min(counts.firstDeliveries + 1, config.firstDeliveriesCap());
    }
  }

  /** Counts an invalid message (P4). */
  void invalidMessage(PeerId peer, String topic) {
    PeerStats stats = peers.get(peer);
    if (stats != null) {
      stats.topic(topic).invalid++;
    }
  }

  /** Counts protocol violations (P7). */
  void misbehaved(PeerId peer, int times) {
    PeerStats stats = peers.get(peer);
    if (stats != null) {
      stats.misbehaviour += times;
    }
  }

  /** The peer's score; 0 for an unknown peer. */
  double score(PeerId peer) {
    PeerStats stats = peers.get(peer);
    return stats == null ? 0 : score(stats);
  }

  private double score(PeerStats stats) {
    double topics = 0;
    for (TopicStats topic : stats.topics.values()) {
      topics += config.firstDeliveriesWeight() * topic.firstDeliveries;
      topics += config.invalidWeight() * topic.invalid * topic.invalid;
    }
    double excess = Math.max(0, stats.misbehaviour - config.behaviourThreshold());
    return Math.min(topics, config.topicScoreCap()) + config.behaviourWeight() * excess * excess;
  }

  /** Decays the counters once per interval, and drops the expired scores of disconnected peers. */
  void decay(Instant now) {
    Instant due = nextDecay == null ? now.plus(config.decayInterval()) : nextDecay;
    // Decay only once, even if several intervals have passed, so that a late heartbeat has no extra
    // effect on scores.
    if (!due.isAfter(now)) {
      peers.values().forEach(this::decay);
      due = now.plus(config.decayInterval());
    }
    nextDecay = due;
    dropDisconnected(now);
  }

  private void decay(PeerStats stats) {
    stats.misbehaviour = decayed(stats.misbehaviour, config.behaviourDecay());
    for (TopicStats topic : stats.topics.values()) {
      topic.firstDeliveries = decayed(topic.firstDeliveries, config.firstDeliveriesDecay());
      topic.invalid = decayed(topic.invalid, config.invalidDecay());
    }
  }

  private double decayed(double value, double factor) {
    double next = value * factor;
    return next < config.decayToZero() ? 0 : next;
  }

  /** Drops the retained scores of disconnected peers that have expired or exceed the limit. */
  private void dropDisconnected(Instant now) {
    Instant oldest = now.minus(config.retainFor());
    while (leftAt.size() > config.maxRetain()
        || (!leftAt.isEmpty() && !leftAt.firstEntry().getValue().isAfter(oldest))) {
      peers.remove(leftAt.pollFirstEntry().getKey());
    }
  }

  /** Returns the number of tracked peers, both connected and disconnected. */
  int size() {
    return peers.size();
  }

  private static final class PeerStats {
    private final Map<String, TopicStats> topics = new LinkedHashMap<>();
    private double misbehaviour;

    private TopicStats topic(String name) {
      return topics.computeIfAbsent(name, _ -> new TopicStats());
    }
  }

  private static final class TopicStats {
    private double firstDeliveries;
    private double invalid;
  }
}
