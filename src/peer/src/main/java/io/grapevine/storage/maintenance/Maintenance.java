package io.grapevine.storage.maintenance;

import io.grapevine.job.Job;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.Bytes;
import java.util.Optional;

/** The background tasks that count and delete. */
public record Maintenance(
    QueueCounts counts, Retention retention, FileRetention fileRetention, ResultsQuota quota) {

  /**
   * Adds a job that this requester has finished to the estimates that trigger a recount. Does not
   * block.
   */
  public void recordGrowth(Job job) {
    long result =
        Optional.ofNullable(job.outcome())
            .map(Outcome::receipt)
            .map(it -> it.usage().resultSize())
            .orElse(0L);
    long bytes = job.spec().payload().inlineSize() + Math.min(result, Bytes.MAX_PIECE);
    retention.recordGrowth(bytes);
    quota.recordGrowth(bytes);
    if (job.isParent() && job.spec().parent() == null) {
      quota.recordChange(); // All jobs of the tree count from now on.
    }
  }
}
