package io.grapevine.work;

import io.grapevine.job.JobOptions;
import java.util.List;

/**
 * The job options that a handler declares in code.
 *
 * @param defaults the maximum attempts, backoff, attempt timeout and delivery for jobs that do not
 *     set them. A requester that has this handler prefers them to the queue's defaults. Other
 *     requesters learn them from the worker's bids, as a {@link io.grapevine.job.Declaration}
 * @param others the names of other declared options, which apply only when the job is submitted
 *     through the declaring code's own client
 */
public record DeclaredOptions(JobOptions defaults, List<String> others) {
  public static final DeclaredOptions NONE = new DeclaredOptions(JobOptions.DEFAULTS, List.of());
}
