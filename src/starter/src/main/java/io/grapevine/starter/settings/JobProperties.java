package io.grapevine.starter.settings;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.queue.StoreLimits;
import io.grapevine.coordination.queue.StoredQueue.Size;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.scheduler.queue.JobQueueLimits;
import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Limits for clients' jobs, and for the number of retained outcomes.
 *
 * @param maxAttempts upper limit for a job's maxAttempts
 * @param policy how to choose among the workers that bid: soonest for the earliest expected result,
 *     or fair for the worker that has done the least work according to the ledger
 * @param lease how long a worker may be silent before its job fails over to another worker
 * @param maxActive maximum number of jobs that run concurrently; additional jobs are queued, but
 *     each work type may still run one
 * @param maxWaiting maximum number of unfinished jobs in the store, whether due or not; additional
 *     jobs get a 503
 * @param maxWaitingSize maximum total size of unfinished jobs' payloads and files, and of unused
 *     uploads; additional jobs get a 503
 * @param maxClientWaiting maximum number of unfinished jobs per client; additional jobs get a 429
 * @param maxClientWaitingSize maximum total size, per client, of unfinished jobs' payloads and
 *     files, and of unused uploads; additional jobs get a 429
 * @param clientRate maximum number of jobs per second per client, with bursts of twice that number;
 *     additional jobs get a 429
 * @param outcomesKept maximum number of outcomes in the ledger, capped at 10 000 in a temporary
 *     store; the oldest are removed first
 * @param drainLimit maximum time to wait for running jobs at shutdown
 */
@ConfigurationProperties("grapevine.jobs")
public record JobProperties(
    @Bounds(min = 1) @DefaultValue("25") int maxAttempts,
    @DefaultValue("soonest") SelectionPolicy policy,
    @Bounds(min = 100) @DefaultValue("5s") Duration lease,
    @Bounds(min = 1) @DefaultValue("1000") int maxActive,
    @Bounds(min = 1) @DefaultValue("10000000") long maxWaiting,
    @Bounds(min = 1) @DefaultValue("20GB") DataSize maxWaitingSize,
    @Bounds(min = 1) @DefaultValue("5000000") long maxClientWaiting,
    @Bounds(min = 1) @DefaultValue("10GB") DataSize maxClientWaitingSize,
    @Bounds(min = 1, max = 1_000_000) @DefaultValue("10000") int clientRate,
    @Bounds(min = 1) @DefaultValue("200000") int outcomesKept,
    @Bounds(min = 0) @DefaultValue("20s") Duration drainLimit) {
  /** Timeout for reaching a worker and receiving its response to an award. */
  private static final Duration DIAL_TIMEOUT = Duration.ofSeconds(3);

  /** Maximum number of events of one kind that may be queued for the event loop. */
  private static final int MAILBOX_CAPACITY = 10_000;

  private static final long MAX_ACTIVE_BYTES = 48L << 20;

  /**
   * Maximum number of jobs that wait in memory for a slot, either briefly after being claimed or
   * because they cannot wait in the store.
   */
  private static final int MAX_CLAIMED = 10_000;

  private static final long MAX_CLAIMED_BYTES = 24L << 20;

  /** The capacity limit of a temporary store, regardless of the settings. */
  private static final Size MAX_TEMPORARY = new Size(100_000, 256L << 20);

  /**
   * The configuration of the coordination service.
   *
   * @param requests whether the peer accepts jobs
   * @param isDurable whether the store survives this process
   */
  public CoordinationConfig toConfig(boolean requests, boolean isDurable) {
    Size store = new Size(maxWaiting, maxWaitingSize.toBytes());
    if (!isDurable) {
      store =
          new Size(
              Math.min(store.jobs(), MAX_TEMPORARY.jobs()),
              Math.min(store.bytes(), MAX_TEMPORARY.bytes()));
    }
    return new CoordinationConfig(
        maxAttempts,
        policy,
        DIAL_TIMEOUT,
        lease,
        new JobQueueLimits(
            requests ? maxActive : 0, MAX_ACTIVE_BYTES, MAX_CLAIMED, MAX_CLAIMED_BYTES),
        new StoreLimits(
            store, new Size(maxClientWaiting, maxClientWaitingSize.toBytes()), clientRate),
        MAILBOX_CAPACITY,
        drainLimit);
  }
}
