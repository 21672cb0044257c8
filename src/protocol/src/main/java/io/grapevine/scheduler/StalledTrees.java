package io.grapevine.scheduler;

import static java.util.Objects.requireNonNullElse;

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
 * The trees that wait for disk space at this requester. A tree may itself fill the disk that it
 * waits for, so it fails if it makes no progress for ten minutes. That time does not run while it
 * waits for an older tree or for finished jobs, since those waits end by themselves.
 */
public final class StalledTrees {
  /** How long a tree waits for disk space without progress. */
  public static final Duration PATIENCE = Duration.ofMinutes(10);

  public static final Failure NO_SPACE =
      Failure.transientFailure(
          FailureCode.DISK_FULL,
          "The disk of the requester has too little space for the files of this split job. Free"
              + " some space, and retry the job.");

  private static final Failure YIELDED =
      handedBack("disk space is short, so an older split job goes first", 5);

  private static final Failure DROPPED =
      handedBack("the disk of this peer had no space for the files of this attempt", 30);

  private static final int MAX_TREES = 10_000;

  /** When each began to wait, by the parent of the waiting jobs. */
  private final Map<JobId, Instant> since = new BoundedMap<>(MAX_TREES);

  private static Failure handedBack(String detail, int backoffSeconds) {
    return new Failure(
        FailureCode.DEFERRED_FOR_SPACE, detail, true, Duration.ofSeconds(backoffSeconds));
  }

  /**
   * The failure that ends an attempt on the requester's own worker. Its files are dropped, because
   * they are on the full disk.
   */
  static Failure handedBack(Cause cause) {
    return cause == Cause.OLDER_SPLIT_JOB ? YIELDED : DROPPED;
  }

  /** Notes that a job has found no space, and returns whether it has to fail. */
  boolean stalled(JobSpec job, Cause cause, Instant now) {
    if (cause != Cause.DISK_FULL) {
      since.remove(treeOf(job));
      return false;
    }
    return !now.isBefore(since.computeIfAbsent(treeOf(job), _ -> now).plus(PATIENCE));
  }

  /** Notes that a job has delivered its result. */
  void progressed(JobSpec job) {
    since.remove(treeOf(job));
  }

  private static JobId treeOf(JobSpec job) {
    return requireNonNullElse(job.parent(), job.id());
  }
}
