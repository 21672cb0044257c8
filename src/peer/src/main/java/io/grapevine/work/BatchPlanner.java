package io.grapevine.work;

import io.grapevine.job.Content;
import io.grapevine.job.batch.BatchPlan;

/** A handler that plans its batches itself. */
public interface BatchPlanner extends WorkHandler {
  /**
   * The plan for a batch of this type. With it, results can add further items to their batch.
   * Called at the peer that has accepted the batch; it must return at once.
   *
   * @param items as they were submitted, one per line
   */
  BatchPlan plan(Content items);
}
