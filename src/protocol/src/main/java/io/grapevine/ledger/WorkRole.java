package io.grapevine.ledger;

import io.grapevine.job.Receipt;
import io.grapevine.libp2p.peer.PeerId;

/** The side of a job whose work is summed up. */
public enum WorkRole {
  /** Peers that did the work. */
  WORKER,
  /** Peers that asked for it. */
  REQUESTER;

  /** The peer of this role in a receipt. */
  public PeerId of(Receipt receipt) {
    return this == WORKER ? receipt.worker() : receipt.requester();
  }
}
