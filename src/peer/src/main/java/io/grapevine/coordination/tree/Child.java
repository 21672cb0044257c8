package io.grapevine.coordination.tree;

import io.grapevine.job.Content;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WorkType;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a {@link ChildList}.
 *
 * @param payload the child's payload or, for a last step, its additional arguments
 * @param options the options of the child, limited to time, attempts and requirements
 * @param isLast whether this is the last step, which receives the other children's results
 * @param resultsIn the property of the last step's payload that receives those results, or null if
 *     they form the whole payload
 */
public record Child(
    WorkType type,
    Content payload,
    JobOptions options,
    boolean isLast,
    @Nullable String resultsIn) {
  /** A child that is not the last step. */
  public Child(WorkType type, Content payload, JobOptions options) {
    this(type, payload, options, false, null);
  }
}
