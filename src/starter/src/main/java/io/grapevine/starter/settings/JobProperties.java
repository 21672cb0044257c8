package io.grapevine.starter.settings;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.queue.StoreLimits;
import io.grapevine.coordination.queue.StoredQueue.Size;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.queue.JobQueueLimits;
import java.time.Duration;
import java.util.Set;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Limits for the jobs of clients, and how many outcomes are kept.
 *
 * @param maxTimeout longest timeout of a job, and the timeout of a stored job or batch without one
 * @param maxAttempts largest maxAttempts of a job
 * @param allowedWorkers the only peer ids that may work for this peer; empty means all
 * @param policy how to choose a worker for a job without a policy
 * @param lease silence of a worker after which another one gets the job
 * @param maxActive jobs that run at once; further ones are queued
 * @param maxWaiting unfinished jobs in the store, whether due or not; further ones get a 503
 * @param maxWaitingSize total size of their payloads, and of the files that cannot be deleted yet;
 *     further jobs get a 503
 * @param maxClientWaiting unfinished jobs of one client; further ones get a 429
 * @param maxClientWaitingSize total size of the payloads of one client's unfinished jobs, and of
 *     its files that cannot be deleted yet; further jobs get a 429
 * @param clientRate jobs per second of one client, twice as many after a pause; further ones get a
 *     429
 * @param outcomesKept outcomes in the ledger, at most 10 000 in a temporary store; the oldest are
 *     removed first
 * @param keepAllOutcomes whether a peer that is only a worker subscribes to the outcomes and stores
 *     them, as a requester does
 * @param drainLimit longest wait for running work when the peer stops
 */
@ConfigurationProperties("grapevine.jobs")
public record JobProperties(
    @Bounds(min = 1) @DefaultValue("365d") Duration maxTimeout,
    @Bounds(min = 1) @DefaultValue("25") int maxAttempts,
    @DefaultValue Set<PeerId> allowedWorkers,
    @DefaultValue("soonest") SelectionPolicy policy,
    @Bounds(min = 100) @DefaultValue("5s") Duration lease,
    @Bounds(min = 1) @DefaultValue("1000") int maxActive,
    @Bounds(min = 1) @DefaultValue("10000000") long maxWaiting,
    @Bounds(min = 1) @DefaultValue("20GB") DataSize maxWaitingSize,
    @Bounds(min = 1) @DefaultValue("5000000") long maxClientWaiting,
    @Bounds(min = 1) @DefaultValue("10GB") DataSize maxClientWaitingSize,
    @Bounds(min = 1, max = 1_000_000) @DefaultValue("10000") int clientRate,
    @Bounds(min = 1) @DefaultValue("200000") int outcomesKept,
    @DefaultValue("false") boolean keepAllOutcomes,
    @Bounds(min = 0) @DefaultValue("20s") Duration drainLimit) {
  /** Longest time to reach a worker and get its answer to an award. */
  private static final Duration DIAL_LIMIT = Duration.ofSeconds(3);

  /** Events of one kind that may wait for the loop thread. */
  private static final int MAILBOX_CAPACITY = 10_000;

  private static final long MAX_ACTIVE_BYTES = 48L << 20;

  /**
   * What may wait in memory for a slot: for a few seconds, or because it cannot wait in the store.
   */
  private static final int MAX_CLAIMED = 10_000;

  private static final long MAX_CLAIMED_BYTES = 24L << 20;

  /** A temporary store holds no more than this, whatever the settings say. */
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
        maxTimeout,
        maxAttempts,
        policy,
        DIAL_LIMIT,
        lease,
        new JobQueueLimits(
            requests ? maxActive : 0, MAX_ACTIVE_BYTES, MAX_CLAIMED, MAX_CLAIMED_BYTES),
        new StoreLimits(
            store, new Size(maxClientWaiting, maxClientWaitingSize.toBytes()), clientRate),
        MAILBOX_CAPACITY,
        drainLimit);
  }
}
