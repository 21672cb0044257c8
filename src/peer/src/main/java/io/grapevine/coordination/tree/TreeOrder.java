package io.grapevine.coordination.tree;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WaitReason.Cause;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides which job trees may proceed while disk space is low. The default implementation holds
 * back no job. Methods may block on the store. Thread-safe.
 */
public interface TreeOrder {
  TreeOrder NONE = new TreeOrder() {};

  /**
   * Why a split job is waiting for disk space.
   *
   * @param older the root of another tree that takes precedence, or null if there is none
   */
  record Wait(Cause cause, @Nullable JobId older) {}

  /**
   * Records that a job has returned a list of children whose files total the given number of bytes.
   */
  default void splits(JobSpec job, long bytes) {}

  /**
   * Whether a job is a child, or is expected to split because other jobs of its type have done so.
   */
  default boolean isOfTree(JobSpec job) {
    return job.parent() != null;
  }

  /**
   * Whether a list of children, or the result of a child, may be stored.
   *
   * @param bytes the size of its new files, which are already on disk or have space reserved
   */
  default boolean admits(JobSpec job, boolean isList, long bytes) {
    return true;
  }

  /**
   * Records that a child list or a child's result was rejected or did not fit on the disk, and
   * returns the job's wait reason. Must be called before the result's space is released. The tree
   * may be failed only if the returned cause is {@code DISK_FULL}.
   */
  default Cause refused(JobSpec job, boolean isList, long bytes) {
    return Cause.DISK_FULL;
  }

  /**
   * Like {@link #refused}, for a local run that filled the disk and whose files have been deleted.
   */
  default Cause ranOutOfSpace(JobSpec job) {
    return Cause.DISK_FULL;
  }

  /** Returns why a job or its result is waiting for disk space, or empty if it is not. */
  default Optional<Wait> waitOf(JobSpec job) {
    return Optional.empty();
  }
}
