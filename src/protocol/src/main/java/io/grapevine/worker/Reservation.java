package io.grapevine.worker;

import io.grapevine.job.Kind;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;

/** The slots of a bid. It says for whom and for which jobs they are. */
record Reservation(ReservationId id, Purpose purpose) {
  /** Jobs of one kind from one requester. */
  record Purpose(PeerId requester, Kind kind) {}
}
