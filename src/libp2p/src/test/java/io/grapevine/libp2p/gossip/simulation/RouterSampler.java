package io.grapevine.libp2p.gossip.simulation;

import io.grapevine.libp2p.gossip.RouterStats;
import io.grapevine.libp2p.peer.PeerId;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Samples all honest routers while messages are published. */
final class RouterSampler {

  private final List<SimulatedPeer> honest;
  private final Set<PeerId> sybils = new LinkedHashSet<>();
  private final List<Double> sybilsInMesh = new ArrayList<>();
  private RouterStats most = new RouterStats(0, 0, 0, 0, 0, 0, 0, 0);

  RouterSampler(List<SimulatedPeer> honest, List<Sybil> attackers) {
    this.honest = honest;
    attackers.forEach(sybil -> sybils.add(sybil.id()));
  }

  void look() {
    long bad = 0;
    for (SimulatedPeer peer : honest) {
      bad += peer.mesh().stream().filter(sybils::contains).count();
      peer.stats().ifPresent(holds -> most = larger(most, holds));
    }
    sybilsInMesh.add((double) bad / honest.size());
  }

  /** Attackers in the mesh of an honest peer, on average, at each look. */
  List<Double> sybilsInMesh() {
    return List.copyOf(sybilsInMesh);
  }

  /** The most of each kind that any honest router held at any look. */
  RouterStats most() {
    return most;
  }

  private static RouterStats larger(RouterStats one, RouterStats other) {
    return new RouterStats(
        Math.max(one.peers(), other.peers()),
        Math.max(one.scores(), other.scores()),
        Math.max(one.seen(), other.seen()),
        Math.max(one.messages(), other.messages()),
        Math.max(one.messageBytes(), other.messageBytes()),
        Math.max(one.validations(), other.validations()),
        Math.max(one.backoffs(), other.backoffs()),
        Math.max(one.promises(), other.promises()));
  }
}
