package io.grapevine.simulation;

import io.grapevine.job.AwardCredential;
import io.grapevine.worker.Assignment;
import java.time.Instant;

/**
 * The stream of one attempt: ordered both ways, and reliable until it breaks. Each end is open
 * until its peer closes it or learns that it is broken. It belongs to one life of either peer.
 */
final class WorkStream {
  final Assignment assignment;
  final AwardCredential credential;
  final End requester;
  final End worker;
  boolean broken;
  boolean confirmed;

  /** Whether the worker obeys what comes on this stream after the award. */
  boolean isEntitled;

  /** One end. */
  static final class End {
    final SimulatedPeer peer;
    final int life;
    boolean open = true;
    Instant latestArrival = Instant.MIN;

    End(SimulatedPeer peer) {
      this.peer = peer;
      this.life = peer.life();
    }

    boolean isAlive() {
      return open && peer.isAlive() && peer.life() == life;
    }
  }

  WorkStream(
      Assignment assignment,
      AwardCredential credential,
      SimulatedPeer requester,
      SimulatedPeer worker) {
    this.assignment = assignment;
    this.credential = credential;
    this.requester = new End(requester);
    this.worker = new End(worker);
  }

  boolean isLocal() {
    return requester.peer == worker.peer;
  }
}
