package io.grapevine.network;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/**
 * Limits for the exchange with other peers.
 *
 * @param payloadSizeMax largest payload that this peer accepts as a worker, in bytes
 * @param resultSizeMax largest result that this peer accepts as a requester, in bytes
 * @param allowedWorkers the only peers that may work for this one; empty for all
 */
public record NetworkConfig(int payloadSizeMax, int resultSizeMax, Set<PeerId> allowedWorkers) {
  /** Copies the set. */
  public NetworkConfig {
    allowedWorkers = Set.copyOf(allowedWorkers);
  }

  /** Whether bids of this peer are accepted. */
  boolean allowsWorker(PeerId worker) {
    return allowedWorkers.isEmpty() || allowedWorkers.contains(worker);
  }
}
