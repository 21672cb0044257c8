package io.grapevine.coordination;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.batch.LeftOut;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Port: what clients read of parents and their children. Its methods wait for the store. */
public interface JobTrees {
  /**
   * The children of one parent, without its last step.
   *
   * @param total 0 until the list has been checked
   * @param lastStep absent until it has been made
   * @param leftOut what a batch that grows has found and not added
   */
  record Counts(
      int total,
      int running,
      int succeeded,
      int failed,
      @Nullable JobId lastStep,
      List<LeftOut> leftOut) {
    public static final Counts NONE = new Counts(0, 0, 0, 0, null, List.of());
  }

  /**
   * A child that has ended.
   *
   * @param place in its parent's list, from 1
   * @param sequence in the order of the ends, from 1
   * @param key by which a batch that grows knows it, such as its URL
   * @param failure absent if it has succeeded
   * @param result reads the result of a success
   */
  record Ended(
      JobId job,
      int place,
      int sequence,
      @Nullable String key,
      @Nullable Failure failure,
      Supplier<Content> result) {}

  Counts counts(JobId parent);

  /**
   * The next few children that have ended after the one with this sequence number, which may be 0.
   */
  List<Ended> endedAfter(JobId parent, int sequence);

  /** The sequence number of the child at a place; 0 if that has not ended. */
  int sequenceOf(JobId parent, int place);

  /** The first child or last step that has not ended. */
  Optional<JobId> firstUnfinished(JobId parent);
}
