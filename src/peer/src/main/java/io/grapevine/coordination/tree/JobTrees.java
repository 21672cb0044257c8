package io.grapevine.coordination.tree;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WaitReason;
import java.util.List;
import java.util.Map;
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
   * @param total the number of children, or 0 until the list has been checked
   * @param lastStep the id of the last step, or null until it has been created
   * @param firstFailed the child or last step whose failure becomes that of the parent
   * @param codeVersions for each type, how many children have ended with each version of the code
   */
  record Counts(
      int total,
      int running,
      int succeeded,
      int failed,
      @Nullable JobId lastStep,
      @Nullable JobId firstFailed,
      Map<String, Map<String, Integer>> codeVersions) {
    public static final Counts NONE = new Counts(0, 0, 0, 0, null);

    /** Counts without a failed child and without versions. */
    public Counts(int total, int running, int succeeded, int failed, @Nullable JobId lastStep) {
      this(total, running, succeeded, failed, lastStep, null, Map.of());
    }
  }

  /**
   * What tells a child from its siblings.
   *
   * @param number the child's position in its parent's list, from 1
   * @param files the names of its first few files
   */
  record Part(int number, List<String> files) {}

  /**
   * A child that has ended.
   *
   * @param place the child's position in its parent's list, from 1
   * @param sequence the child's position in the order of completion, from 1
   * @param failure the child's failure, or null if it has succeeded
   * @param result a function that reads the result of a success
   */
  record Ended(
      JobId job, int place, int sequence, @Nullable Failure failure, Supplier<Content> result) {}

  Counts counts(JobId parent);

  /** Describes a child; empty for any other job. */
  Optional<Part> partOf(JobSpec child);

  /** The names of the first files in the payload of any job, as a {@link Part} has them. */
  List<String> payloadFilesOf(JobId job);

  /**
   * The next few children that have ended after the one with this sequence number, which may be 0.
   */
  List<Ended> endedAfter(JobId parent, int sequence);

  /** The sequence number of the child at a place; 0 if that has not ended. */
  int sequenceOf(JobId parent, int place);

  /** The first child or last step that has not ended. */
  Optional<JobId> firstUnfinished(JobId parent);

  /** Why the latest step of a parent has failed, which it keeps trying. */
  Optional<WaitReason.Cause> obstacle(JobId parent);
}
