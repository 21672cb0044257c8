package io.grapevine.scheduler.market;

import io.grapevine.job.JobSpec;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.RepeatRules;
import java.time.Instant;

/**
 * A job or a lane that is waiting for a slot, as {@code Matching} sees it. The defaults describe a
 * job without attempts.
 */
public interface WaitingJob {
  JobSpec spec();

  /** Whether this worker could do the job, now or after a backoff. */
  default boolean suits(KnownWorker worker) {
    return worker.accepts(spec());
  }

  /** Whether the job may start on this worker at the given time. */
  default boolean mayStartAt(KnownWorker worker, Instant now) {
    return suits(worker);
  }

  /**
   * Whether the job has failed and has one attempt left. That attempt must not be spent on a trial
   * of a quarantined worker.
   */
  default boolean isLastRetry() {
    return false;
  }

  /** Whether the job was previously awarded to this worker. */
  default boolean hasTried(PeerId worker) {
    return false;
  }

  /**
   * Whether the job may wait at a busy worker; see {@link Credit}. If that worker is lost, the job
   * may have started without counting as an attempt, so only jobs that may run twice can be held.
   */
  default boolean mayBeHeld() {
    return RepeatRules.mayBeHeld(spec());
  }
}
