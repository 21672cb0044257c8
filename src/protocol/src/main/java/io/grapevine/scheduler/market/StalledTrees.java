package io.grapevine.scheduler.market;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/**
 * Tracks the job trees (split jobs and their children) that are waiting for disk space at this
 * requester. A tree may itself have filled the disk, so it fails if it makes no progress for ten
 * minutes. Time spent waiting for an older tree, or for finished jobs to be deleted, does not
 * count, since those waits end without intervention.
 */
public final class StalledTrees {
  /** How long a tree waits for disk space without progress. */
  public static final Duration STALL_TIMEOUT = Duration.ofMinutes(10);

  public static final Failure NO_SPACE =
      Failure.transientFailure(
          FailureCode.DISK_FULL,
          "The requester's disk has too little space for the files of this split job. Free some"
              + " space, and retry the job.");

  /** The minimum delay before a job that has yielded to an older tree runs again. */
  public static final Duration YIELD_DELAY = Duration.ofSeconds(5);

  private static final Failure YIELDED =
      handedBack("disk space is low, so an older split job takes precedence", YIELD_DELAY);

  private static final Failure DROPPED =
      handedBack("this peer had no disk space for the attempt's files", Duration.ofSeconds(30));

  private static final int MAX_TREES = 10_000;

  /** The time at which each tree started waiting, keyed by the parent of the waiting jobs. */
  private final Map<JobId, Instant> since = new BoundedMap<>(MAX_TREES);

  private static Failure handedBack(String detail, Duration backoff) {
    return new Failure(FailureCode.DEFERRED_FOR_SPACE, detail, true, backoff);
  }

  /**
   * Whether a job's result is discarded in favor of an older tree, so that the job runs again
   * later. If the result waited at its worker, it would hold a slot and disk space that the older
   * tree may need, and the two would deadlock. An at-most-once job cannot run again, so its result
   * has to wait.
   */
  public static boolean yields(JobSpec job, Cause cause) {
    return cause == Cause.OLDER_SPLIT_JOB && job.options().delivery() != Delivery.AT_MOST_ONCE;
  }

  /** Returns the failure that ends an attempt whose result is discarded for lack of space. */
  public static Failure handedBack(Cause cause) {
    return cause == Cause.OLDER_SPLIT_JOB ? YIELDED : DROPPED;
  }

  /** Records that a job ran out of disk space, and returns whether it must fail. */
  public boolean stalled(JobSpec job, Cause cause, Instant now) {
    if (cause != Cause.DISK_FULL) {
      since.remove(treeOf(job));
      return false;
    }
    return !now.isBefore(since.computeIfAbsent(treeOf(job), _ -> now).plus(STALL_TIMEOUT));
  }

  /** Records that a job has delivered its result, which resets its tree's timeout. */
  public void progressed(JobSpec job) {
    since.remove(treeOf(job));
  }

  private static JobId treeOf(JobSpec job) {
    return requireNonNullElse(job.parent(), job.id());
  }
}
