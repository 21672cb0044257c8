package io.grapevine.scheduler;

import io.grapevine.job.JobSpec;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;

/** A job or a batch that waits for a slot, as {@link Matching} sees it. */
interface WaitingJob {
  JobSpec spec();

  /** Whether this worker may have the job now. */
  boolean mayStartAt(KnownWorker worker, Instant now);

  /** Whether this worker had the job before. */
  boolean hasTried(PeerId worker);

  /** Whether the run times of earlier jobs of its kind say how long this one takes. */
  default boolean isPredictable() {
    return true;
  }
}
