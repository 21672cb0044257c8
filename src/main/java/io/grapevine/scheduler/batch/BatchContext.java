package io.grapevine.scheduler.batch;

import io.grapevine.job.BatchPlan;
import io.grapevine.job.BatchProgress;
import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The functions of the scheduler that batches use. */
public interface BatchContext {
  /** The time of the current event. */
  Instant now();

  /** Creates an id for a new share. */
  JobId nextId();

  /** What the work type of a batch says about its items. */
  BatchPlan plan(JobSpec batch);

  /** Cancels a share after the current step. */
  void cancelShare(JobId share, String reason);

  /**
   * Reads how a share ended; answered by {@link BatchScheduler#shareRead}.
   *
   * @param plan finds further items in its results
   */
  void readShare(JobId share, BatchPlan plan);

  /** Reads all shares of a batch; answered by {@link BatchScheduler#sharesRead}. */
  void readShares(JobId batch, BatchPlan plan);

  /** Sets the time of {@link BatchScheduler#deadlineReached}; an empty one removes it. */
  void setDeadline(JobId batch, Optional<Instant> at);

  /**
   * Clients can read the results of a share.
   *
   * @param again whether they could before a restart
   */
  void shareFinished(JobId batch, JobId share, boolean again);

  /** The batch may have got items that can run, or has none any more. */
  void itemsChanged(JobId batch, int ready);

  /** The progress of a batch has changed. */
  void progressed(JobId batch, BatchProgress progress);

  /**
   * Writes the outcome of a batch.
   *
   * @param failure absent if every item succeeded
   */
  void conclude(JobSpec batch, JobStatus status, @Nullable Failure failure, BatchProgress progress);
}
