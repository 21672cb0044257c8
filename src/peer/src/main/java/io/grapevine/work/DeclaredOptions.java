package io.grapevine.work;

import io.grapevine.job.JobOptions;
import java.util.List;

/**
 * The options that the code of a handler declares for its jobs. Workers announce none of them.
 *
 * @param defaults the attempts, backoff and attempt timeout, which a requester with this handler
 *     gives each job that has none of its own. They take precedence over the queue's defaults
 * @param others the names of further options, which only the code's own client applies
 */
public record DeclaredOptions(JobOptions defaults, List<String> others) {
  public static final DeclaredOptions NONE = new DeclaredOptions(JobOptions.DEFAULTS, List.of());
}
