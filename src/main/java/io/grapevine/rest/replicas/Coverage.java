package io.grapevine.rest.replicas;

import io.grapevine.coordination.PeerNames;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Says whether an answer has the data of all replicas.
 *
 * @param partial whether any replica is missing
 * @param missingReplicas the replicas that are off or did not answer, in the order of their ids
 */
public record Coverage(boolean partial, List<MissingReplica> missingReplicas) {
  static final Coverage COMPLETE = new Coverage(false, List.of());

  /**
   * A replica whose data an answer lacks.
   *
   * @param name null if this peer has never heard it
   */
  public record MissingReplica(String peerId, @Nullable String name) {}

  static Coverage without(Collection<PeerId> missing, PeerNames names) {
    return new Coverage(
        !missing.isEmpty(),
        missing.stream()
            .sorted()
            .map(peer -> new MissingReplica(peer.toString(), names.find(peer).orElse(null)))
            .toList());
  }
}
