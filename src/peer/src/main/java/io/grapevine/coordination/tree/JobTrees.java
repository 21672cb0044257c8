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

/** Read access to parent jobs and their children. Methods block on the store. */
public interface JobTrees {
  /** Maximum number of descendants in a tree, not counting last steps. */
  int MAX_JOBS = 100_000;

  /**
   * Statistics about a parent's children, excluding its last step.
   *
   * @param total the number of children, or 0 until the list has been checked
   * @param lastStep the id of the last step, or null until it has been created
   * @param firstFailed the child or last step whose failure caused the parent to fail
   * @param codeVersions the number of finished children, by work type and code version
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
   * The details that distinguish a child from its siblings.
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
   * @param result supplies the child's result if it succeeded
   */
  record Ended(
      JobId job, int place, int sequence, @Nullable Failure failure, Supplier<Content> result) {}

  Counts counts(JobId parent);

  /** Describes a child job, or returns empty if the job is not a child. */
  Optional<Part> partOf(JobSpec child);

  /**
   * Returns the names of the first few files in a job's payload, in the same form as in a {@link
   * Part}.
   */
  List<String> payloadFilesOf(JobId job);

  /**
   * Returns the next page of finished children, in completion order, after the given sequence
   * number. Pass 0 to start at the beginning.
   */
  List<Ended> endedAfter(JobId parent, int sequence);

  /**
   * Returns the completion sequence number of the child at the given position, or 0 if it has not
   * finished.
   */
  int sequenceOf(JobId parent, int place);

  /** The first child or last step that has not ended. */
  Optional<JobId> firstUnfinished(JobId parent);

  /**
   * Returns the reason why the store's last attempt to advance a parent failed, if any. Such
   * attempts are retried automatically.
   */
  Optional<WaitReason.Cause> obstacle(JobId parent);
}
