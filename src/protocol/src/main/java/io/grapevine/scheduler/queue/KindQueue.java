package io.grapevine.scheduler.queue;

import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/**
 * Identifies one FIFO sub-queue of the {@link FairQueue}: the waiting jobs of one kind that exactly
 * the same workers may run. If the first job of such a queue cannot start, none behind it can. So
 * the {@code Dispatcher} looks at the head of each queue only. A job that no worker accepts blocks
 * only its own sub-queue.
 *
 * @param workers the only workers that may run these jobs; empty for any
 * @param client the client that submitted them, since a worker may refuse one client and not
 *     another
 * @param kibibytes the payload size class, since some workers accept only small payloads
 * @param backingOff the workers that must not get these jobs yet, because they declined or failed
 *     them
 * @param isLastRetry whether the jobs are on their last attempt, which a quarantined worker must
 *     not get
 */
public record KindQueue(
    Kind kind,
    Set<PeerId> workers,
    String client,
    int kibibytes,
    Set<PeerId> backingOff,
    boolean isLastRetry) {
  /** The queue of a job that has had no attempt. */
  public static KindQueue of(JobSpec job) {
    return of(job, Set.of(), false);
  }

  public static KindQueue of(JobSpec job, Set<PeerId> backingOff, boolean isLastRetry) {
    return new KindQueue(
        Kind.of(job),
        job.options().workers(),
        job.client(),
        sizeClass(job.payload().size()),
        backingOff,
        isLastRetry);
  }

  /**
   * Rounds a size up to a typical payload limit, in kibibytes: a power of two or whole mebibytes,
   * whichever is smaller.
   */
  public static int sizeClass(long bytes) {
    int kibibytes = Math.clamp(Math.ceilDiv(bytes, 1_024), 0, 1 << 28);
    int powerOfTwo = Integer.highestOneBit(2 * Math.max(1, kibibytes) - 1);
    return Math.min(powerOfTwo, 1_024 * Math.ceilDiv(kibibytes, 1_024));
  }
}
