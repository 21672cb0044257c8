package io.grapevine.libp2p.gossip;

import static io.grapevine.libp2p.gossip.GossipCounter.GRAYLISTED;
import static io.grapevine.libp2p.gossip.GossipCounter.PROMISE_BROKEN;
import static io.grapevine.libp2p.gossip.GossipCounter.SLOW_PEER;
import static io.grapevine.libp2p.gossip.GossipCounter.SUBSCRIPTION_REFUSED;

import io.grapevine.libp2p.gossip.config.GossipConfig;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * GossipSub 1.0 to 1.2 for one peer (libp2p specs, "pubsub/gossipsub"), as a state machine.
 *
 * <p>A message has to reach every subscriber of its topic. Flooding would do that, but each peer
 * would get a copy from each of its neighbours. GossipSub sends full messages only along a sparse
 * <em>mesh</em>: for each topic a peer picks about six neighbours, adds them with GRAFT and removes
 * them with PRUNE ({@link MeshMaintenance}). Some of the other neighbours only receive the ids of
 * recent messages (IHAVE), and request those that they have missed (IWANT, both in {@link
 * LazyGossip}). The mesh thus provides fast delivery, while IHAVE and IWANT recover the messages
 * that it drops.
 *
 * <p>For example, A publishes a message, and this peer has B, C and D in its mesh:
 *
 * <ol>
 *   <li>The message arrives from B, as {@link Event.RpcReceived}. Its id is new, so {@link
 *       MessageRelay} remembers it and returns {@link Effect.Validate}. Nothing is forwarded yet.
 *   <li>While the driver checks the signature, a copy arrives from C. The router only records that
 *       C has the message.
 *   <li>The driver answers with {@link Event.MessageValidated}. The router raises the score of B,
 *       which was first, and returns {@link Effect.SendMessage} for D alone. Had the message been
 *       invalid, the scores of both B and C would have fallen.
 *   <li>At the next heartbeat the router may send the id to E, a subscriber outside the mesh. If E
 *       requests the message, it is served from the {@link MessageCache}.
 * </ol>
 *
 * <p>The heartbeat, once a second by default, also refills or trims each mesh and decays the scores
 * ({@link PeerScores}). A peer whose score falls below the graylist threshold is ignored, except
 * for its subscriptions. Our own messages skip the mesh and go to every subscriber with a
 * sufficient score (flood publishing), so the specification's fan-out is not needed. They are not
 * delivered to this peer.
 *
 * <p>{@link #handle} takes an event and returns effects, which the driver carries out in order. It
 * never throws for anything that a remote peer can cause. The driver sends {@link
 * Event.DeadlineReached} at {@link #nextDeadline}; an extra one is harmless, and a late one delays
 * the heartbeat. The class is not thread-safe. It is deterministic: the same events, times and
 * random numbers produce the same effects, so a simulation can replay a whole network from a seed.
 */
public final class GossipRouter {

  final RouterState state;
  private final MeshMaintenance meshes;
  private final LazyGossip lazyGossip;
  private final MessageRelay messages;
  private Instant nextHeartbeat;

  /**
   * @param random the source of randomness for choosing peers; must be unpredictable to attackers
   * @param now the start of the first heartbeat interval
   */
  public GossipRouter(PeerId self, GossipConfig config, RandomGenerator random, Instant now) {
    state = new RouterState(self, config, random);
    meshes = new MeshMaintenance(state);
    lazyGossip = new LazyGossip(state);
    messages = new MessageRelay(state, lazyGossip);
    nextHeartbeat = now.plus(config.times().heartbeatFirst());
  }

  /**
   * Handles one event.
   *
   * @param now the current time, which must not be earlier than in the previous call
   */
  public List<Effect> handle(Event event, Instant now) {
    switch (event) {
      case Event.RpcReceived(PeerId id, Rpc rpc) -> known(id, peer -> received(peer, rpc, now));
      case Event.MessageValidated(GossipMessage message, Validity validity) ->
          messages.validated(message, validity, now);
      case Event.Publish(GossipMessage message) -> messages.publish(message, now);
      case Event.DeadlineReached() -> deadlineReached(now);
      case Event.Subscribe(String topic) -> subscribe(topic, now);
      case Event.Unsubscribe(String topic) -> unsubscribe(topic, now);
      case Event.PeerConnected(PeerId id, boolean outbound) -> {
        state.peers.computeIfAbsent(id, _ -> new PeerState(id, outbound));
        state.scores.connected(id);
        state.replays.connected(id);
      }
      case Event.PeerDisconnected(PeerId id) -> known(id, peer -> disconnected(peer, now));
      case Event.OutgoingOpened(PeerId id, ProtocolVersion version) ->
          known(id, peer -> outgoingOpened(peer, version, now));
      case Event.OutgoingClosed(PeerId id) -> known(id, this::outgoingClosed);
      case Event.IncomingOpened(PeerId id) -> known(id, this::incomingOpened);
      case Event.PeerSlow(PeerId id, boolean stalled) -> known(id, peer -> slow(peer, stalled));
    }
    return state.takeEffects();
  }

  /** When the next heartbeat is due; always present. */
  public Optional<Instant> nextDeadline() {
    return Optional.of(nextHeartbeat);
  }

  /**
   * Whether a heartbeat would only age counters and caches, in which case the driver may defer it
   * until the next event. This is typical of a small network, where all subscribers are in the
   * mesh.
   */
  public boolean isSettled() {
    return state.promises.size() == 0
        && state.peers.size() <= state.config.mesh().maxMeshSize()
        && state.peers.values().stream().allMatch(this::isSettled);
  }

  private boolean isSettled(PeerState peer) {
    return !peer.isSlow
        && peer.slowBeats == 0
        && state.score(peer) >= 0
        && state.meshes.values().stream()
            .allMatch(
                mesh -> !peer.topics.contains(mesh.topic()) || mesh.members().contains(peer.id));
  }

  /** Topics subscribed to, in the order of subscription. */
  public Set<String> topics() {
    return new LinkedHashSet<>(state.meshes.keySet());
  }

  /** Members of the topic's mesh. */
  public Set<PeerId> mesh(String topic) {
    Mesh mesh = state.meshes.get(topic);
    return mesh == null ? Set.of() : new LinkedHashSet<>(mesh.members());
  }

  /** Returns the topic's subscribers to which we have an open stream. */
  public Set<PeerId> subscribers(String topic) {
    Set<PeerId> found = new LinkedHashSet<>();
    state.subscribers(topic, any -> true).forEach(peer -> found.add(peer.id));
    return found;
  }

  /** The peer's score; 0 for an unknown peer. */
  public double score(PeerId peer) {
    return state.scores.score(peer);
  }

  private void known(PeerId id, Consumer<PeerState> action) {
    PeerState peer = state.peers.get(id);
    if (peer != null) {
      action.accept(peer);
    }
  }

  private void received(PeerState peer, Rpc rpc, Instant now) {
    // Process subscriptions even from a graylisted peer. Otherwise they would be missing when its
    // score recovers.
    subscriptions(peer, rpc.subscriptions(), now);
    if (state.score(peer) < state.config.score().thresholds().graylist()) {
      state.count(GRAYLISTED, "");
      return;
    }
    // Process IDONTWANT first, so that it applies to all messages forwarded from here on.
    lazyGossip.idontwant(peer, rpc.idontwants());
    rpc.messages().forEach(message -> messages.received(peer, message, now));
    rpc.grafts().forEach(topic -> meshes.grafted(peer, topic, now));
    rpc.prunes().forEach(prune -> meshes.pruned(peer, prune, now));
    lazyGossip.ihave(peer, rpc.ihaves(), now);
    lazyGossip.iwant(peer, rpc.iwants());
  }

  private void deadlineReached(Instant now) {
    if (nextHeartbeat.isAfter(now)) {
      return;
    }
    state.peers.values().forEach(PeerState::beat);
    state.backoffs.expire(state.config.times().heartbeat(), now);
    state.beats++;
    state.promises.takeBroken(now).forEach(this::punishBrokenPromises);
    for (PeerState peer : state.peers.values()) {
      if (peer.slowBeats == state.config.limits().maxSlowBeats()) {
        disconnectSlow(peer);
      }
    }
    state.scores.decay(now);
    meshes.maintain(now);
    lazyGossip.advertise();
    state.cache.shift();
    state.seen.expire(now);

    Duration interval = state.config.times().heartbeat();
    Instant next = nextHeartbeat.plus(interval);
    // Missed heartbeats are skipped.
    nextHeartbeat = next.isAfter(now) ? next : now.plus(interval);
  }

  private void punishBrokenPromises(PeerId peer, int count) {
    state.scores.misbehaved(peer, count);
    state.count(PROMISE_BROKEN, "", count);
  }

  private void slow(PeerState peer, boolean stalled) {
    if (stalled) {
      disconnectSlow(peer);
    } else {
      peer.isSlow = true;
    }
  }

  private void disconnectSlow(PeerState peer) {
    state.count(SLOW_PEER, "");
    state.emit(new Effect.Disconnect(peer.id));
  }

  private void disconnected(PeerState peer, Instant now) {
    leaveMeshes(peer);
    state.promises.forget(peer.id);
    state.scores.disconnected(peer.id, now);
    state.peers.remove(peer.id);
  }

  /** Sends all our subscriptions on the new stream, and then grafts the peer where appropriate. */
  private void outgoingOpened(PeerState peer, ProtocolVersion version, Instant now) {
    leaveMeshes(peer);
    peer.version = version;
    sendSubscriptions(peer);
    for (String topic : peer.topics) {
      Mesh mesh = state.meshes.get(topic);
      if (mesh != null
          && peer.formerMeshes.contains(topic)
          && mesh.members().size() < state.config.mesh().maxMeshSize()) {
        // The peer may still have us in its mesh, so send a GRAFT to bring both sides back in sync.
        meshes.graft(mesh, peer);
      }
      subscriberReady(peer, topic, now);
    }
    peer.formerMeshes.clear();
  }

  private void outgoingClosed(PeerState peer) {
    leaveMeshes(peer);
    peer.version = null;
  }

  /**
   * Resends our subscriptions if the peer has replaced its stream, because it may have discarded
   * them along with the old stream. go-libp2p-pubsub (at least 0.19) does so even while our stream
   * to it stays open.
   */
  private void incomingOpened(PeerState peer) {
    if (peer.hasOpenedStream && peer.isWritable()) {
      sendSubscriptions(peer);
    }
    peer.hasOpenedStream = true;
    peer.isHelloDue = true;
  }

  private void sendSubscriptions(PeerState peer) {
    state.meshes.keySet().forEach(topic -> state.control(peer.id).subscription(topic, true));
  }

  /** Applies subscription changes. The first RPC on a stream replaces all known subscriptions. */
  private void subscriptions(PeerState peer, List<Rpc.Subscription> received, Instant now) {
    boolean isHello = peer.isHelloDue;
    peer.isHelloDue = false;
    Set<String> before = isHello ? new LinkedHashSet<>(peer.topics) : Set.of();
    peer.topics.removeAll(before);
    for (Rpc.Subscription subscription : received) {
      String topic = subscription.topic();
      if (!subscription.subscribe()) {
        if (peer.topics.remove(topic)) {
          unsubscribed(peer, topic);
        }
      } else if (remember(peer, topic)) {
        Mesh mesh = state.meshes.get(topic);
        if (isHello && mesh != null && mesh.members().contains(peer.id)) {
          // Resend the GRAFT, because the peer may have restarted and forgotten that we are in its
          // mesh.
          state.control(peer.id).graft(topic);
        }
        subscriberReady(peer, topic, now);
      }
    }
    before.stream()
        .filter(topic -> !peer.topics.contains(topic))
        .forEach(topic -> unsubscribed(peer, topic));
  }

  /** Records a subscription. Returns false if the topic filter or the per-peer limit rejects it. */
  private boolean remember(PeerState peer, String topic) {
    if (peer.topics.contains(topic)) {
      return true;
    }
    boolean isAllowed =
        !topic.isEmpty()
            && (state.meshes.containsKey(topic) || state.config.topicFilter().test(topic));
    if (!isAllowed || peer.topics.size() >= state.config.limits().maxTopicsPerPeer()) {
      state.count(SUBSCRIPTION_REFUSED, topic);
      return false;
    }
    return peer.topics.add(topic);
  }

  /**
   * Grafts a new subscriber if the mesh is too small, and sends it our recent messages, without
   * waiting for the next heartbeat.
   */
  private void subscriberReady(PeerState peer, String topic, Instant now) {
    if (!peer.isWritable()) {
      return;
    }
    Mesh mesh = state.meshes.get(topic);
    if (mesh != null
        && mesh.members().size() < state.config.mesh().minMeshSize()
        && meshes.canGraft(mesh, peer, now)) {
      meshes.graft(mesh, peer);
    }
    for (GossipMessage message : state.own.of(topic, now)) {
      // Cap the number of resends, so that a peer cannot trigger more by resubscribing.
      int times = state.cache.countRequest(message.id(), peer.id);
      if (times > 0 && times <= state.config.limits().maxIwantServed()) {
        state.send(message, List.of(peer.id));
      }
    }
  }

  private void unsubscribed(PeerState peer, String topic) {
    Mesh mesh = state.meshes.get(topic);
    if (mesh != null) {
      meshes.remove(mesh, peer.id);
    }
  }

  private void leaveMeshes(PeerState peer) {
    for (Mesh mesh : state.meshes.values()) {
      if (mesh.members().contains(peer.id)) {
        peer.formerMeshes.add(mesh.topic());
        meshes.remove(mesh, peer.id);
      }
    }
  }

  /** Fills the mesh immediately, not at the next heartbeat. */
  private void subscribe(String topic, Instant now) {
    if (state.meshes.containsKey(topic)) {
      return;
    }
    Mesh mesh = new Mesh(topic, new LinkedHashSet<>());
    state.meshes.put(topic, mesh);
    announce(topic, true);
    state.emit(new Effect.MeshChanged(topic, 0));
    meshes.fill(mesh, state.config.mesh().meshSize(), now);
  }

  private void unsubscribe(String topic, Instant now) {
    Mesh mesh = state.meshes.get(topic);
    if (mesh == null) {
      return;
    }
    announce(topic, false);
    Duration backoff = state.config.times().unsubscribeBackoff();
    for (PeerId member : List.copyOf(mesh.members())) {
      known(member, peer -> meshes.prune(mesh, peer, backoff, now));
    }
    state.meshes.remove(topic);
  }

  private void announce(String topic, boolean subscribe) {
    for (PeerState peer : state.peers.values()) {
      if (peer.isWritable()) {
        state.control(peer.id).subscription(topic, subscribe);
      }
    }
  }
}
