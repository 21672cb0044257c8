package io.grapevine.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link JobHandler} returns in place of a result, so that other jobs do the parts of its
 * work:
 *
 * <pre>{@code
 * return FanOut.of(pages.stream().map(page -> jobs.job("read-page", page)).toList()).then(jobs.job("merge", null));
 * }</pre>
 *
 * <p>The children are made only once the handler has returned, and exactly once. The job then waits
 * for them without a slot. Its result is that of the last step, or else the list of their results.
 * A child may have requirements and options for time and attempts; any other option fails the job.
 *
 * @param children jobs that were not submitted, at most 100 000
 * @param lastStep the job that gets the results of the children, or null if there is none
 * @param resultsIn the member of the last step's payload that gets the results; absent if they are
 *     the whole payload
 */
public record FanOut(
    List<JobBuilder> children, @Nullable JobBuilder lastStep, @Nullable String resultsIn) {
  /** Children without a last step. */
  public static FanOut of(List<JobBuilder> children) {
    return new FanOut(List.copyOf(children), null, null);
  }

  /**
   * Adds a last step whose payload is the list of the children's results, in order. Give it the
   * payload null.
   */
  public FanOut then(JobBuilder step) {
    return new FanOut(children, step, null);
  }

  /**
   * Adds a last step whose payload is an object in which this member is absent or null. The member
   * then gets the list of results.
   */
  public FanOut then(JobBuilder step, String member) {
    return new FanOut(children, step, member);
  }
}
