package io.grapevine.scheduler;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Bytes;
import io.grapevine.scheduler.queue.FairQueue;
import io.grapevine.scheduler.queue.KindQueue;
import io.grapevine.scheduler.queue.Lanes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What this requester knows of one of the store's {@link Lanes}. In the {@link FairQueue} it stands
 * for all jobs that are stored there, at the place of the first. {@link Backlog} changes it.
 */
final class Lane implements WaitingJob {

  private static final int MAX_CLAIM = 256;
  private static final int MAX_CLAIM_BYTES = 4 << 20;

  final long number;

  /** Its name in the queue. No job has such an id, because it is not a UUID of version 7. */
  final JobId id;

  /** The credit for its first jobs, from the matching until the store has answered. */
  final List<Grant> grants = new ArrayList<>();

  /** The claim that the store has not answered yet. */
  SchedulerEffect.@Nullable Claim claim;

  /** The place of the first stored job; absent if there is none. */
  FairQueue.@Nullable Place place;

  /**
   * The number of jobs in the store, as far as is known, including those that are being claimed.
   */
  int stored;

  /** The jobs that were stored since the latest claim began, which it may have missed. */
  int addedSinceClaim;

  /**
   * The number of looks at the store that have ended since the lane was last known to have jobs.
   */
  int age = 1;

  /** No claim is made before this time, because the last one has failed. */
  Instant retryAt = Instant.MIN;

  private JobSpec sample;

  Lane(long number, JobSpec sample) {
    this.number = number;
    this.id = new JobId(new UUID(-1, number));
    this.sample = withoutPayload(sample);
  }

  private static JobSpec withoutPayload(JobSpec job) {
    return job.withPayload(job.payload().from(Bytes.absent(job.payload().size())));
  }

  /** Lets this job stand for the next ones. It is the first of the lane, or was just before. */
  void beginsWith(JobSpec first) {
    sample = withoutPayload(first);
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

  /** Whether this lane may have payloads on both sides of a limit. */
  boolean isSplitBy(long limit) {
    int own = KindQueue.sizeClass(sample.payload().size());
    return number != Lanes.oversized(number)
        && KindQueue.sizeClass(limit) == own
        && KindQueue.sizeClass(limit + 1) == own;
  }

  /** The number of stored jobs that have no credit yet. */
  int waiting() {
    return stored - grants.size();
  }

  /** How many more jobs the next claim can have; 0 while the store works on one. */
  int room() {
    long fitting = MAX_CLAIM_BYTES / Math.clamp(sample.payload().size(), 1, Bytes.MAX_PIECE);
    return claim == null ? (int) Math.min(fitting, MAX_CLAIM) - grants.size() : 0;
  }
}
