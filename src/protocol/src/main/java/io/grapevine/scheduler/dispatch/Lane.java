package io.grapevine.scheduler.dispatch;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Bytes;
import io.grapevine.scheduler.Grant;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.WaitingJob;
import io.grapevine.scheduler.queue.FairQueue;
import io.grapevine.scheduler.queue.KindQueue;
import io.grapevine.scheduler.queue.Lanes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * This requester's view of one of the store's {@link Lanes}. In the {@link FairQueue}, it
 * represents all of the lane's stored jobs, at the position of the first one. It is updated by
 * {@link Backlog}.
 */
public final class Lane implements WaitingJob {

  private static final int MAX_CLAIM = 256;
  private static final int MAX_CLAIM_BYTES = 4 << 20;

  final long number;

  /**
   * The lane's id in the fair queue. It cannot collide with a job id, because it is not a version 7
   * UUID.
   */
  final JobId id;

  /** The grants for the lane's first jobs, held from matching until the store answers the claim. */
  final List<Grant> grants = new ArrayList<>();

  /** The claim in flight, or null if there is none. */
  SchedulerEffect.@Nullable Claim claim;

  /** The queue position of the first stored job; null if there is none. */
  FairQueue.@Nullable Place place;

  /**
   * The number of jobs in the store, as far as is known, including those that are being claimed.
   */
  int stored;

  /** The number of jobs stored since the latest claim started, which that claim may have missed. */
  int addedSinceClaim;

  /** The number of store scans completed since the lane was last known to have jobs. */
  int age = 1;

  /** The earliest time for the next claim, after a claim has failed. */
  Instant retryAt = Instant.MIN;

  /** The estimated heap size of this lane when {@link LaneTable} last counted it. */
  long countedBytes;

  private JobSpec sample;

  Lane(long number, JobSpec sample) {
    this.number = number;
    this.id = new JobId(new UUID(-1, number));
    this.sample = sampleOf(sample);
  }

  /** Drops the large parts of a job that do not affect which worker gets it. */
  private static JobSpec sampleOf(JobSpec job) {
    return new JobSpec(
        job.id(),
        job.type(),
        job.payload().from(Bytes.absent(job.payload().size())),
        job.options().toBuilder().labels(Map.of()).callback(null).build(),
        job.parent(),
        job.client());
  }

  /**
   * Sets the job that represents the lane in matching. It is the lane's first job, or the one
   * claimed most recently.
   */
  void beginsWith(JobSpec first) {
    sample = sampleOf(first);
  }

  @Override
  public JobSpec spec() {
    return sample;
  }

  @Override
  public boolean suits(KnownWorker worker) {
    return worker.accepts(sample)
        || (worker.isAllowed(sample) && isSplitBy(worker.maxPayloadSize()));
  }

  /** Whether the lane may contain payloads both below and above the given size limit. */
  boolean isSplitBy(long limit) {
    int own = KindQueue.sizeClass(sample.payload().size());
    return number != Lanes.oversized(number)
        && KindQueue.sizeClass(limit) == own
        && KindQueue.sizeClass(limit + 1) == own;
  }

  /** The number of stored jobs that have no grant yet. */
  int waiting() {
    return stored - grants.size();
  }

  /** Returns how many more jobs the next claim can include; 0 while a claim is in flight. */
  int remainingClaimSize() {
    long fitting = MAX_CLAIM_BYTES / Math.clamp(sample.payload().size(), 1, Bytes.MAX_PIECE);
    return claim == null ? (int) Math.min(fitting, MAX_CLAIM) - grants.size() : 0;
  }
}
