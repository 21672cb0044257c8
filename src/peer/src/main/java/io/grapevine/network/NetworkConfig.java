package io.grapevine.network;

import io.grapevine.coordination.JobFiles;
import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Limits for the exchange with other peers.
 *
 * @param spool takes the large payloads and results that arrive
 * @param files moves the largest ones in blocks, if this peer has a block store
 * @param hasSecrets whether payloads of a work type may have secrets
 * @param allowedWorkers the only peers that may work for this one; empty for all
 */
public record NetworkConfig(
    Spool spool,
    JobFiles files,
    Predicate<WorkType> hasSecrets,
    Set<PeerId> allowedWorkers,
    Guests guests) {
  public NetworkConfig {
    allowedWorkers = Set.copyOf(allowedWorkers);
  }
}
