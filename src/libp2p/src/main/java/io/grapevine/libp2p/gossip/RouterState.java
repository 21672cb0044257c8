package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.gossip.config.GossipConfig;
import io.grapevine.libp2p.gossip.config.GossipLimits;
import io.grapevine.libp2p.gossip.config.GossipTimes;
import io.grapevine.libp2p.peer.PeerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * The state shared by the router's components, including the effects collected for the current
 * event.
 */
final class RouterState {

  final PeerId self;
  final GossipConfig config;
  final RandomGenerator random;
  final Map<PeerId, PeerState> peers = new LinkedHashMap<>();

  /** One mesh for each topic that this peer has subscribed to. */
  final Map<String, Mesh> meshes = new LinkedHashMap<>();

  /** Number of heartbeats so far. */
  long beats;

  final MessageCache cache;
  final RecentPublications own;
  final SeenCache seen;
  final BackoffTable backoffs;
  final GossipPromises promises;
  final PeerScores scores;
  final PendingValidations validations;
  final ReplayFilter replays;

  private final Map<PeerId, Rpc.Builder> controls = new LinkedHashMap<>();
  private final List<Effect> effects = new ArrayList<>();

  RouterState(PeerId self, GossipConfig config, RandomGenerator random) {
    this.self = self;
    this.config = config;
    this.random = random;
    GossipLimits limits = config.limits();
    GossipTimes times = config.times();
    cache =
        new MessageCache(
            limits.historyWindows(), limits.historyAdvertised(), limits.maxHistoryBytes());
    own = new RecentPublications(times.ownReplay());
    seen = new SeenCache(times.seenFor(), limits.maxSeen());
    backoffs = new BackoffTable(times.maxBackoff(), limits.maxBackoffs());
    promises = new GossipPromises(limits.maxPromises());
    scores = new PeerScores(config.score());
    replays = new ReplayFilter(times.seenFor(), limits.maxAuthors());
    validations = new PendingValidations(limits.maxValidations(), limits.maxValidationBytes());
  }

  double score(PeerState peer) {
    return scores.score(peer.id);
  }

  /** Returns the topic's subscribers that have an open stream from us and match the condition. */
  List<PeerState> subscribers(String topic, Predicate<PeerState> condition) {
    List<PeerState> found = new ArrayList<>();
    for (PeerState peer : peers.values()) {
      if (peer.isWritable() && peer.topics.contains(topic) && condition.test(peer)) {
        found.add(peer);
      }
    }
    return found;
  }

  /** Up to {@code count} random elements. */
  <T> List<T> choose(List<T> from, int count) {
    if (count <= 0) {
      return List.of();
    }
    List<T> shuffled = new ArrayList<>(from);
    Collections.shuffle(shuffled, random);
    return shuffled.size() <= count ? shuffled : shuffled.subList(0, count);
  }

  /**
   * Returns the builder of control messages for a peer. All control messages caused by one event
   * are sent as one RPC.
   */
  Rpc.Builder control(PeerId peer) {
    return controls.computeIfAbsent(peer, _ -> new Rpc.Builder());
  }

  void send(GossipMessage message, List<PeerId> peers) {
    if (!peers.isEmpty()) {
      effects.add(new Effect.SendMessage(message, peers));
    }
  }

  void count(GossipCounter counter, String topic) {
    count(counter, topic, 1);
  }

  /**
   * Increments a counter. The topic label is used only for subscribed topics, because remote peers
   * can choose arbitrary names.
   */
  void count(GossipCounter counter, String topic, int times) {
    if (times > 0) {
      effects.add(new Effect.Count(counter, meshes.containsKey(topic) ? topic : "", times));
    }
  }

  void emit(Effect effect) {
    effects.add(effect);
  }

  /** Returns and clears the collected effects, with control messages first. */
  List<Effect> takeEffects() {
    List<Effect> taken = new ArrayList<>(controls.size() + effects.size());
    controls.forEach((peer, rpc) -> taken.add(new Effect.SendControl(peer, rpc.build())));
    taken.addAll(effects);
    controls.clear();
    effects.clear();
    return taken;
  }
}
