package io.grapevine.ledger;

import io.grapevine.job.Receipt;
import io.grapevine.libp2p.peer.PeerId;

/** The role of a peer in a job, by which work totals are grouped. */
public enum WorkRole {
  /** The peer that did the work. */
  WORKER,
  /** The peer that requested the work. */
  REQUESTER;

  /** Returns the peer that has this role in the receipt. */
  public PeerId of(Receipt receipt) {
    return this == WORKER ? receipt.worker() : receipt.requester();
  }
}
