package io.grapevine.coordination.tree;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WaitReason.Cause;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Port: decides which split jobs continue while disk space is short. The defaults hold back no job.
 * The methods may wait for the store. Safe for use by many threads.
 */
public interface TreeOrder {
  TreeOrder NONE = new TreeOrder() {};

  /**
   * Why a split job waits for disk space.
   *
   * @param older the root of the tree that goes first, if that is another tree
   */
  record Wait(Cause cause, @Nullable JobId older) {}

  /** Notes that a job has returned a list of children whose files have this size in bytes. */
  default void splits(JobSpec job, long bytes) {}

  /** Whether a job is a child, or is expected to split because others of its type have. */
  default boolean isOfTree(JobSpec job) {
    return job.parent() != null;
  }

  /**
   * Whether a list of children, or the result of a child, may be stored.
   *
   * @param bytes the size of its new files, which are on the disk or were promised space there
   */
  default boolean admits(JobSpec job, boolean isList, long bytes) {
    return true;
  }

  /**
   * Notes that such a result was not admitted or did not fit, and returns what its job waits for.
   * Call it while the result still has its space. Only {@code DISK_FULL} may fail the tree.
   */
  default Cause refused(JobSpec job, boolean isList, long bytes) {
    return Cause.DISK_FULL;
  }

  /** Like {@link #refused}, for a run on this peer that has filled the disk, and was deleted. */
  default Cause ranOutOfSpace(JobSpec job) {
    return Cause.DISK_FULL;
  }

  /** Why a job that has no worker, or whose result waits, lacks space; empty if it does not. */
  default Optional<Wait> waitOf(JobSpec job) {
    return Optional.empty();
  }
}
