package io.grapevine.scheduler;

import io.grapevine.job.JobSpec;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;

/**
 * A job or a lane that waits for a slot, as {@link Matching} sees it. The defaults describe a job
 * without attempts.
 */
interface WaitingJob {
  JobSpec spec();

  /** Whether this worker could do the job, now or after a backoff. */
  default boolean suits(KnownWorker worker) {
    return worker.accepts(spec());
  }

  /** Whether this worker may have the job now. */
  default boolean mayStartAt(KnownWorker worker, Instant now) {
    return suits(worker);
  }

  /** Whether the job has failed and has one attempt left, which a trial must not use up. */
  default boolean isLastRetry() {
    return false;
  }

  /** Whether this worker had the job before. */
  default boolean hasTried(PeerId worker) {
    return false;
  }

  /**
   * Whether the job may wait at a busy worker; see {@link Credit}. A job that is lost there may
   * have begun without that being counted, so this needs a job that may run twice.
   */
  default boolean mayBeHeld() {
    return JobAttempts.mayBeHeld(spec());
  }
}
