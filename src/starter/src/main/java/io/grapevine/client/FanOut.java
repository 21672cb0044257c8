package io.grapevine.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A value that a {@link JobHandler} returns instead of a result, to split its work into child jobs:
 *
 * <pre>{@code
 * return FanOut.of(pages.stream().map(page -> jobs.job("read-page", page)).toList()).then(jobs.job("merge", null));
 * }</pre>
 *
 * <p>The children are created exactly once, after the handler has returned. The job then waits for
 * them without holding a slot. Its result is the last step's result or, without a last step, the
 * list of the children's results. A child may set only requirements and options for timing and
 * attempts. Any other option fails the job.
 *
 * @param children the child jobs, which must not have been submitted; at most 100 000
 * @param lastStep the job that receives the children's results, or null if there is none
 * @param resultsIn the member of the last step's payload that receives the results, or null if the
 *     results are the entire payload
 */
public record FanOut(
    List<JobBuilder> children, @Nullable JobBuilder lastStep, @Nullable String resultsIn) {
  /** Creates a fan-out without a last step. */
  public static FanOut of(List<JobBuilder> children) {
    return new FanOut(List.copyOf(children), null, null);
  }

  /**
   * Adds a last step whose payload is the list of the children's results, in order. Build the step
   * with a null payload.
   *
   * @throws IllegalStateException if there is a last step already
   */
  public FanOut then(JobBuilder step) {
    return withLastStep(step, null);
  }

  /**
   * Adds a last step that receives the list of results in the given member of its payload. The
   * payload must be an object in which that member is absent or null.
   *
   * @param member the name in JSON, which a naming strategy may change. The job fails if the
   *     payload is a record or bean without such a member
   * @throws IllegalStateException if there is a last step already
   */
  public FanOut then(JobBuilder step, String member) {
    return withLastStep(step, member);
  }

  private FanOut withLastStep(JobBuilder step, @Nullable String member) {
    if (lastStep != null) {
      throw new IllegalStateException(
          "A FanOut has only one last step. For more steps, let that step return a FanOut.");
    }
    return new FanOut(children, step, member);
  }
}
