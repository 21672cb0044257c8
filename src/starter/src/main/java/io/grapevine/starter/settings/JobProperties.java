package io.grapevine.starter.settings;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.ClientLimits;
import io.grapevine.scheduler.queue.JobQueueLimits;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.PositiveOrZero;
import java.time.Duration;
import java.util.Set;
import org.hibernate.validator.constraints.time.DurationMin;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Limits for the jobs of clients, and how many outcomes are kept.
 *
 * @param defaultTimeout timeout of a job without one, to which its backoff pauses are added
 * @param maxTimeout longest timeout of a job
 * @param maxAttempts largest maxAttempts of a job
 * @param allowedWorkers the only peer ids that may work for this peer; empty means all
 * @param policy how to choose a worker for a job without a policy
 * @param lease silence of a worker after which another one gets the job
 * @param activeMax jobs that run at once; further ones are queued
 * @param queueMax queued jobs of each priority; further ones get a 503
 * @param queueSizeMax total size of the payloads of queued jobs of each priority; further jobs get
 *     a 503. Payloads above 128 KB are on the disk and do not count
 * @param clientOpenMax unfinished jobs of one client; further ones get a 429
 * @param clientRate jobs per second of one client, twice as many after a pause; further ones get a
 *     429
 * @param scheduledMax jobs in the store that are not due yet; further ones get a 503
 * @param clientScheduledMax jobs of one client that are not due yet; further ones get a 429
 * @param outcomesKept outcomes in the ledger, at most 10 000 in memory; the oldest are removed
 *     first
 * @param drainLimit longest wait for running work when the peer stops
 */
@ConfigurationProperties("grapevine.jobs")
public record JobProperties(
    @DurationMin(millis = 1) @DefaultValue("1d") Duration defaultTimeout,
    @DefaultValue("365d") Duration maxTimeout,
    @Min(1) @DefaultValue("25") int maxAttempts,
    @DefaultValue Set<PeerId> allowedWorkers,
    @DefaultValue("soonest") SelectionPolicy policy,
    @DurationMin(millis = 100) @DefaultValue("5s") Duration lease,
    @Min(1) @DefaultValue("1000") int activeMax,
    @Min(0) @DefaultValue("10000") int queueMax,
    @PositiveOrZero @DefaultValue("16MB") DataSize queueSizeMax,
    @Min(1) @DefaultValue("10000") int clientOpenMax,
    @Min(1) @Max(1_000_000) @DefaultValue("10000") int clientRate,
    @Min(0) @DefaultValue("5000000") long scheduledMax,
    @Min(0) @DefaultValue("2000000") long clientScheduledMax,
    @Min(1) @DefaultValue("200000") int outcomesKept,
    @DurationMin @DefaultValue("20s") Duration drainLimit) {
  /** Longest time to reach a worker and get its answer to an award. */
  private static final Duration DIAL_LIMIT = Duration.ofSeconds(3);

  /** Events of one kind that may wait for the loop thread. */
  private static final int MAILBOX_CAPACITY = 10_000;

  private static final long ACTIVE_BYTES_MAX = 48L << 20;
  private static final int CLIENTS_MAX = 10_000;

  /**
   * The configuration of the coordination service.
   *
   * @param requests whether the peer accepts jobs
   */
  public CoordinationConfig toConfig(boolean requests) {
    return new CoordinationConfig(
        defaultTimeout,
        maxTimeout,
        maxAttempts,
        policy,
        DIAL_LIMIT,
        lease,
        new JobQueueLimits(
            requests ? activeMax : 0, ACTIVE_BYTES_MAX, queueMax, queueSizeMax.toBytes()),
        new ClientLimits(clientOpenMax, clientRate, 2 * clientRate, CLIENTS_MAX),
        scheduledMax,
        clientScheduledMax,
        MAILBOX_CAPACITY,
        drainLimit);
  }
}
