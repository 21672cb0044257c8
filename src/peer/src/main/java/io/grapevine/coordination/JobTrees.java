package io.grapevine.coordination;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Port: what clients read of parents and their children. Its methods wait for the store. */
public interface JobTrees {
  /** The most jobs below the root of a tree, last steps aside. */
  int MAX_JOBS = 100_000;

  /**
   * The children of one parent, without its last step.
   *
   * @param total 0 until the list has been checked
   * @param lastStep absent until it has been made
   */
  record Counts(int total, int running, int succeeded, int failed, @Nullable JobId lastStep) {
    public static final Counts NONE = new Counts(0, 0, 0, 0, null);
  }

  /**
   * A child that has ended.
   *
   * @param place in its parent's list, from 1
   * @param sequence in the order of the ends, from 1
   * @param failure absent if it has succeeded
   * @param result reads the result of a success
   */
  record Ended(
      JobId job, int place, int sequence, @Nullable Failure failure, Supplier<Content> result) {}

  Counts counts(JobId parent);

  /**
   * The next few children that have ended after the one with this sequence number, which may be 0.
   */
  List<Ended> endedAfter(JobId parent, int sequence);

  /** The sequence number of the child at a place; 0 if that has not ended. */
  int sequenceOf(JobId parent, int place);

  /** The first child or last step that has not ended. */
  Optional<JobId> firstUnfinished(JobId parent);

  /** Says in a sentence why the latest step of a parent has failed, which it keeps trying. */
  Optional<String> obstacle(JobId parent);
}
