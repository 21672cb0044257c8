package io.grapevine.network;

import io.grapevine.files.FileFolder;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/**
 * Configuration for exchanging jobs with other peers.
 *
 * @param folder the folder for incoming files
 * @param allowedWorkers the only peers that may work for this one; empty for all
 * @param keepsLedger whether this peer stores the outcomes of all jobs
 */
public record NetworkConfig(
    FileFolder folder,
    Set<PeerId> allowedWorkers,
    PeerPermissions permissions,
    boolean keepsLedger) {
  public NetworkConfig {
    allowedWorkers = Set.copyOf(allowedWorkers);
  }
}
