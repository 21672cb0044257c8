package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.util.List;

/**
 * What a job waits for.
 *
 * @param workers that could do the job and are busy
 * @param refusals of workers that know the work type and cannot do the job
 * @param waiting number of waiting jobs of this kind, this one included
 */
public record WaitReason(Cause cause, List<PeerId> workers, List<Refusal> refusals, int waiting) {
  /** Why no worker has the job. */
  public enum Cause {
    /** No worker that could do the job is known. */
    NO_WORKER,
    /** All workers that could do the job are busy. */
    BUSY,
    /** The work failed, and is tried again after a pause. */
    RETRY,
    /** This requester has as many running jobs as it may. */
    REQUESTER_FULL
  }
}
