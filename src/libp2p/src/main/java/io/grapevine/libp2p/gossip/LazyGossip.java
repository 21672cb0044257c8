package io.grapevine.libp2p.gossip;

import static io.grapevine.libp2p.gossip.GossipCounter.CONTROL_EXCESS;

import io.grapevine.libp2p.gossip.PeerState.Quota;
import io.grapevine.libp2p.gossip.config.GossipLimits;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Sends and handles the control messages that carry message ids: IHAVE, IWANT and IDONTWANT. */
final class LazyGossip {

  private final RouterState state;
  private final GossipLimits limits;

  LazyGossip(RouterState state) {
    this.state = state;
    this.limits = state.config.limits();
  }

  /**
   * Handles IHAVE: requests a random subset of the unknown ids, within the per-heartbeat limits.
   */
  void ihave(PeerState peer, List<Rpc.Ihave> ihaves, Instant now) {
    if (ihaves.isEmpty() || !peer.isWritable() || isBelowGossipThreshold(peer)) {
      return;
    }
    Set<MessageId> wanted = new LinkedHashSet<>();
    for (Rpc.Ihave ihave : ihaves) {
      if (peer.use(Quota.IHAVE_ENTRIES, 1, limits.maxIhaveMessages()) == 0) {
        state.count(CONTROL_EXCESS, "");
        break;
      }
      if (state.meshes.containsKey(ihave.topic())) {
        ihave.ids().stream().filter(id -> !state.seen.contains(id, now)).forEach(wanted::add);
      }
    }
    int granted = peer.use(Quota.REQUESTED_IDS, wanted.size(), limits.maxIhaveIds());
    state.count(CONTROL_EXCESS, "", wanted.size() - granted);
    List<MessageId> requested = state.choose(List.copyOf(wanted), granted);
    if (!requested.isEmpty()) {
      state.control(peer.id).iwant(requested);
      // The order is random, so the peer cannot know which id is tracked as a promise.
      Instant deadline = now.plus(state.config.times().promiseFor());
      state.promises.expect(requested.getFirst(), peer.id, deadline);
    }
  }

  /** Handles IWANT: sends the requested messages, within the retransmission and byte limits. */
  void iwant(PeerState peer, List<MessageId> ids) {
    if (ids.isEmpty() || !peer.isWritable() || isBelowGossipThreshold(peer)) {
      return;
    }
    int excess = 0;
    for (MessageId id : ids) {
      GossipMessage message = state.cache.get(id).orElse(null);
      if (message == null || peer.unwanted.containsKey(id)) {
        continue;
      }
      if (state.cache.countRequest(id, peer.id) <= limits.maxIwantServed()
          && peer.left(Quota.SERVED_BYTES, limits.maxIwantBytes()) >= message.size()) {
        peer.use(Quota.SERVED_BYTES, message.size(), limits.maxIwantBytes());
        state.send(message, List.of(peer.id));
      } else {
        excess++;
      }
    }
    state.count(CONTROL_EXCESS, "", excess);
  }

  /** Handles IDONTWANT: records which messages the peer already has. */
  void idontwant(PeerState peer, List<MessageId> ids) {
    int accepted = peer.use(Quota.UNWANTED_IDS, ids.size(), limits.maxIdontwantIds());
    ids.stream().limit(accepted).forEach(id -> peer.unwanted.put(id, limits.idontwantBeats()));
    state.count(CONTROL_EXCESS, "", ids.size() - accepted);
  }

  /**
   * Sends IDONTWANT for a large message to the other mesh members. This is done before validation,
   * because earlier notice prevents more duplicates.
   */
  void announce(Mesh mesh, GossipMessage message, PeerState from) {
    if (message.size() < limits.minIdontwantBytes()) {
      return;
    }
    for (PeerState member :
        state.subscribers(mesh.topic(), peer -> mesh.members().contains(peer.id))) {
      if (member.speaks(ProtocolVersion.V1_2)
          && member != from
          && !member.id.equals(message.author())) {
        state.control(member.id).idontwant(message.id());
      }
    }
  }

  /** Advertises recent messages to some peers outside of each mesh. */
  void advertise() {
    state.meshes.values().forEach(this::advertise);
  }

  private void advertise(Mesh mesh) {
    List<MessageId> ids = state.cache.advertised(mesh.topic());
    if (ids.isEmpty()) {
      return;
    }
    List<PeerState> others =
        state.subscribers(
            mesh.topic(),
            peer -> !mesh.members().contains(peer.id) && !isBelowGossipThreshold(peer));
    int count = Math.max(limits.minGossipPeers(), (int) (limits.gossipFactor() * others.size()));
    for (PeerState peer : state.choose(others, count)) {
      // If the list is too long, each peer gets a different random subset, so that together they
      // are likely to cover all ids.
      List<MessageId> part =
          ids.size() > limits.maxIhaveIds() ? state.choose(ids, limits.maxIhaveIds()) : ids;
      state.control(peer.id).ihave(mesh.topic(), part);
    }
  }

  private boolean isBelowGossipThreshold(PeerState peer) {
    return state.score(peer) < state.config.score().thresholds().gossip();
  }
}
