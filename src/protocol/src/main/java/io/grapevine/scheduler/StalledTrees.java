package io.grapevine.scheduler;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/**
 * The trees whose results wait for room at this requester. A tree may itself fill the disk that it
 * waits for, so it fails if it makes no progress for a while.
 */
public final class StalledTrees {
  /** How long a tree waits for room without progress. */
  public static final Duration PATIENCE = Duration.ofMinutes(10);

  public static final Failure NO_ROOM =
      Failure.transientFailure(
          FailureCode.WORK_FAILED,
          "The disk of the requester has had no room for this tree of jobs for ten minutes. Free"
              + " some space, and retry the job.");

  /** The requester's own worker has dropped a result, and runs the job again after a while. */
  static final Failure DROPPED =
      new Failure(FailureCode.DEFERRED, Failure.AWAITS_ROOM, true, Duration.ofSeconds(30));

  private static final int MAX_TREES = 10_000;

  /** When each began to wait, by the parent of the waiting jobs. */
  private final Map<JobId, Instant> since = new BoundedMap<>(MAX_TREES);

  /** Notes that the result of a job has no room, and returns whether the job has to fail. */
  boolean stalled(JobSpec job, Instant now) {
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
