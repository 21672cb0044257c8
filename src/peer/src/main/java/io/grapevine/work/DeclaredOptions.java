package io.grapevine.work;

import io.grapevine.job.JobOptions;
import java.util.List;

/**
 * The job options that a handler declares in code. Workers do not announce them to other peers.
 *
 * @param defaults the default maximum attempts, backoff and attempt timeout. A requester that has
 *     this handler applies them to jobs that do not set them. They take precedence over the queue's
 *     defaults
 * @param others the names of other declared options, which apply only when the job is submitted
 *     through the declaring code's own client
 */
public record DeclaredOptions(JobOptions defaults, List<String> others) {
  public static final DeclaredOptions NONE = new DeclaredOptions(JobOptions.DEFAULTS, List.of());
}
