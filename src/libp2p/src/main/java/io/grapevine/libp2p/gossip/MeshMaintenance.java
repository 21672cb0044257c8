package io.grapevine.libp2p.gossip;

import static io.grapevine.libp2p.gossip.GossipCounter.GRAFT_REFUSED;

import io.grapevine.libp2p.gossip.config.GossipTimes;
import io.grapevine.libp2p.gossip.config.MeshSizes;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Adds and removes mesh members, both in response to GRAFT and PRUNE and on each heartbeat. */
final class MeshMaintenance {

  /** Number of peers added by one round of opportunistic grafting. */
  private static final int OPPORTUNISTIC_GRAFTS = 2;

  private final RouterState state;
  private final MeshSizes sizes;
  private final GossipTimes times;

  MeshMaintenance(RouterState state) {
    this.state = state;
    this.sizes = state.config.mesh();
    this.times = state.config.times();
  }

  /** Maintains all meshes. Called on each heartbeat. */
  void maintain(Instant now) {
    for (Mesh mesh : List.copyOf(state.meshes.values())) {
      dropBadMembers(mesh, now);
      if (mesh.members().size() < sizes.minMeshSize()) {
        fill(mesh, sizes.meshSize(), now);
      }
      if (mesh.members().size() > sizes.maxMeshSize()) {
        trim(mesh, now);
      }
      keepOutboundQuota(mesh, now);
      graftOpportunistically(mesh, now);
    }
  }

  /** Adds random peers until the mesh has {@code size} members. */
  void fill(Mesh mesh, int size, Instant now) {
    graftSome(mesh, size - mesh.members().size(), any -> true, now);
  }

  /** Whether the peer may be grafted. */
  boolean canGraft(Mesh mesh, PeerState peer, Instant now) {
    // Allow one extra heartbeat, because the peer's backoff started later than ours.
    return peer.isWritable()
        && peer.topics.contains(mesh.topic())
        && !mesh.members().contains(peer.id)
        && !state.backoffs.active(mesh.topic(), peer.id, times.heartbeat(), now)
        && state.score(peer) >= 0;
  }

  /** Adds a member and sends it a GRAFT. */
  void graft(Mesh mesh, PeerState peer) {
    add(mesh, peer);
    state.control(peer.id).graft(mesh.topic());
  }

  /** Removes a member and sends it a PRUNE. */
  void prune(Mesh mesh, PeerState peer, Duration backoff, Instant now) {
    remove(mesh, peer.id);
    sendPrune(mesh.topic(), peer, backoff, now);
  }

  /** Removes a member without sending it a PRUNE. */
  void remove(Mesh mesh, PeerId peer) {
    if (mesh.members().remove(peer)) {
      state.emit(new Effect.MeshChanged(mesh.topic(), mesh.members().size()));
    }
  }

  /** Handles a GRAFT: the peer has added us to its mesh. */
  void grafted(PeerState peer, String topic, Instant now) {
    Mesh mesh = state.meshes.get(topic);
    if (mesh == null || !peer.topics.contains(topic) || !peer.isWritable()) {
      // Do not reply with a PRUNE, which would reveal our subscriptions to an untrusted peer.
      state.count(GRAFT_REFUSED, topic);
      return;
    }
    if (mesh.members().contains(peer.id)) {
      return;
    }
    if (state.backoffs.active(topic, peer.id, Duration.ZERO, now)) {
      punishEarlyGraft(peer, topic, now);
      sendPrune(topic, peer, times.pruneBackoff(), now);
    } else if (state.score(peer) < 0 || isFullFor(peer, mesh)) {
      state.count(GRAFT_REFUSED, topic);
      sendPrune(topic, peer, times.pruneBackoff(), now);
    } else {
      add(mesh, peer);
    }
  }

  /**
   * Whether the mesh is too full to accept the peer's GRAFT. Outbound peers are always accepted,
   * because an attacker cannot force us to dial its peers.
   */
  private boolean isFullFor(PeerState peer, Mesh mesh) {
    return mesh.members().size() >= sizes.maxMeshSize() && !peer.outbound;
  }

  /** Handles a PRUNE: the peer has removed us from its mesh. */
  void pruned(PeerState peer, Rpc.Prune prune, Instant now) {
    Mesh mesh = state.meshes.get(prune.topic());
    if (mesh == null) {
      return;
    }
    remove(mesh, peer.id);
    Duration backoff = state.backoffs.announced(prune.backoffSeconds(), times.pruneBackoff());
    state.backoffs.add(prune.topic(), peer.id, backoff, now);
  }

  private void add(Mesh mesh, PeerState peer) {
    mesh.members().add(peer.id);
    state.emit(new Effect.MeshChanged(mesh.topic(), mesh.members().size()));
  }

  private void punishEarlyGraft(PeerState peer, String topic, Instant now) {
    Duration remaining = state.backoffs.remaining(topic, peer.id, now);
    Duration floodEnd = times.pruneBackoff().minus(times.graftFloodWindow());
    state.scores.misbehaved(peer.id, remaining.compareTo(floodEnd) > 0 ? 2 : 1);
    state.count(GRAFT_REFUSED, topic);
  }

  private void sendPrune(String topic, PeerState peer, Duration backoff, Instant now) {
    long seconds = peer.speaks(ProtocolVersion.V1_1) ? backoff.toSeconds() : 0;
    state.control(peer.id).prune(topic, seconds);
    state.backoffs.add(topic, peer.id, backoff, now);
  }

  private void dropBadMembers(Mesh mesh, Instant now) {
    for (PeerState member : members(mesh)) {
      if (state.score(member) < 0) {
        prune(mesh, member, times.pruneBackoff(), now);
      }
    }
  }

  /**
   * Prunes an oversized mesh. It keeps the best-scoring members and the quota of outbound members,
   * and picks the rest at random, so that new peers are not at a disadvantage.
   */
  private void trim(Mesh mesh, Instant now) {
    List<PeerState> order = new ArrayList<>(state.choose(members(mesh), mesh.members().size()));
    order.sort(Comparator.comparingDouble((PeerState peer) -> state.score(peer)).reversed());
    Collections.shuffle(order.subList(sizes.scoreRetained(), order.size()), state.random);
    Stream<PeerState> outbound =
        order.stream().filter(peer -> peer.outbound).limit(sizes.minMeshOutbound());
    Stream.concat(outbound, order.stream())
        .distinct()
        .skip(sizes.meshSize())
        .forEach(surplus -> prune(mesh, surplus, times.pruneBackoff(), now));
  }

  private void keepOutboundQuota(Mesh mesh, Instant now) {
    if (mesh.members().size() >= sizes.minMeshSize()) {
      long outbound = members(mesh).stream().filter(peer -> peer.outbound).count();
      graftSome(mesh, (int) (sizes.minMeshOutbound() - outbound), peer -> peer.outbound, now);
    }
  }

  /** Grafts higher-scoring peers if the mesh's median score is low. */
  private void graftOpportunistically(Mesh mesh, Instant now) {
    int size = mesh.members().size();
    if (state.beats % state.config.limits().opportunisticGraftBeats() != 0 || size < 2) {
      return;
    }
    double median =
        members(mesh).stream()
            .mapToDouble(member -> state.score(member))
            .sorted()
            .skip(size / 2)
            .findFirst()
            .orElse(0);
    if (median < state.config.score().thresholds().opportunisticGraft()) {
      graftSome(mesh, OPPORTUNISTIC_GRAFTS, peer -> state.score(peer) > median, now);
    }
  }

  private void graftSome(Mesh mesh, int count, Predicate<PeerState> condition, Instant now) {
    if (count > 0) {
      List<PeerState> candidates =
          state.subscribers(
              mesh.topic(), peer -> canGraft(mesh, peer, now) && condition.test(peer));
      state.choose(candidates, count).forEach(peer -> graft(mesh, peer));
    }
  }

  private List<PeerState> members(Mesh mesh) {
    return mesh.members().stream().map(state.peers::get).filter(Objects::nonNull).toList();
  }
}
