package io.grapevine.work;

import io.grapevine.job.message.Variant;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A handler that tells other peers what this worker can do at the moment. */
public interface ReadinessReporter extends WorkHandler {
  /**
   * The readiness of this worker for a job, for its bid: whether it can do the job now, how long
   * that would take, and attributes that jobs can require, such as the loaded models. Called for
   * each offer and once a second, so it must return immediately.
   *
   * @param wanted the hard requirements of the waiting jobs; their payloads are not known yet
   * @param requester the peer that offers the jobs; null if the question is about no peer in
   *     particular
   */
  Readiness readiness(Requirements wanted, @Nullable PeerId requester);

  /** The variants that this handler offers at the moment; called once a second. */
  default List<Variant> variants() {
    return List.of();
  }

  /**
   * Whether the handler hands out resources of the whole machine. If a process has several peers,
   * as the network for trials does, only the first of them offers such a work type.
   */
  default boolean isOncePerMachine() {
    return false;
  }
}
