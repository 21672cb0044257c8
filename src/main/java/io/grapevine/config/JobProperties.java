package io.grapevine.config;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.job.SelectionPolicy;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.ClientLimits;
import io.grapevine.scheduler.JobQueueLimits;
import jakarta.validation.constraints.AssertTrue;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Positive;
import jakarta.validation.constraints.PositiveOrZero;
import java.time.Duration;
import java.util.Set;
import org.hibernate.validator.constraints.time.DurationMin;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Limits for the jobs of clients, and how many jobs are kept.
 *
 * @param defaultTimeout timeout of a job without one
 * @param maxTimeout longest timeout of a job
 * @param defaultAttempts maxAttempts of a job without one
 * @param maxAttempts largest maxAttempts of a job
 * @param payloadSizeMax largest payload of a job
 * @param resultSizeMax largest result that this peer accepts from a worker
 * @param allowedWorkers the only peer ids that may work for this peer; empty means all
 * @param policy how to choose a worker for a job without a policy
 * @param lease silence of a worker after which another one gets the job
 * @param activeMax jobs that run at once; further ones are queued
 * @param activeSizeMax total size of the payloads of running jobs; further jobs are queued
 * @param queueMax queued jobs of each priority; further ones get a 503
 * @param queueSizeMax total size of the payloads of queued jobs of each priority; further jobs get
 *     a 503
 * @param clientOpenMax unfinished jobs of one client; further ones get a 429
 * @param clientRate jobs per second of one client; further ones get a 429
 * @param clientBurst jobs that one client may submit at once after a pause
 * @param clientsMax clients with separate quotas; further ones share one
 * @param keptMax finished jobs that are kept in memory if there is no store; the oldest are removed
 *     first
 * @param keptSizeMax total size of the finished jobs that are kept in memory if there is no store
 * @param retryAfter shortest Retry-After of a 429 or 503
 * @param outcomesKept outcomes in the ledger, at most 10 000 without a store; the oldest are
 *     removed first
 * @param drainLimit longest wait for running work when the peer stops
 */
@ConfigurationProperties("grapevine.jobs")
public record JobProperties(
    @DurationMin(millis = 1) @DefaultValue("1m") Duration defaultTimeout,
    @DefaultValue("7d") Duration maxTimeout,
    @Min(1) @DefaultValue("3") int defaultAttempts,
    @DefaultValue("10") int maxAttempts,
    @Positive @Max(Integer.MAX_VALUE) @DefaultValue("8MB") DataSize payloadSizeMax,
    @Positive @Max(Integer.MAX_VALUE) @DefaultValue("16MB") DataSize resultSizeMax,
    @DefaultValue Set<PeerId> allowedWorkers,
    @DefaultValue("soonest") SelectionPolicy policy,
    @DurationMin(millis = 100) @DefaultValue("5s") Duration lease,
    @Min(1) @DefaultValue("1000") int activeMax,
    @DefaultValue("256MB") DataSize activeSizeMax,
    @Min(0) @DefaultValue("10000") int queueMax,
    @PositiveOrZero @DefaultValue("32MB") DataSize queueSizeMax,
    @Min(1) @DefaultValue("10000") int clientOpenMax,
    @Min(1) @DefaultValue("10000") int clientRate,
    @Min(1) @DefaultValue("20000") int clientBurst,
    @Min(1) @DefaultValue("10000") int clientsMax,
    @Min(1) @DefaultValue("10000") int keptMax,
    @Positive @DefaultValue("256MB") DataSize keptSizeMax,
    @DurationMin(millis = 1) @DefaultValue("1s") Duration retryAfter,
    @Min(1) @DefaultValue("200000") int outcomesKept,
    @DurationMin @DefaultValue("20s") Duration drainLimit) {
  /** Longest time to reach a worker and get its answer to an award. */
  private static final Duration DIAL_LIMIT = Duration.ofSeconds(3);

  /** Events of one kind that may wait for the loop thread. */
  private static final int MAILBOX_CAPACITY = 10_000;

  @AssertTrue(message = "{default-timeout} is longer than {max-timeout}")
  boolean isTimeoutInOrder() {
    return defaultTimeout.compareTo(maxTimeout) <= 0;
  }

  @AssertTrue(message = "{default-attempts} is more than {max-attempts}")
  boolean isAttemptsInOrder() {
    return defaultAttempts <= maxAttempts;
  }

  @AssertTrue(message = "{payload-size-max} is more than {active-size-max}")
  boolean isPayloadSizeInOrder() {
    return payloadSizeMax.compareTo(activeSizeMax) <= 0;
  }

  @AssertTrue(message = "{retry-after} is longer than 1m")
  boolean isRetryAfterInOrder() {
    return retryAfter.compareTo(JobQueueLimits.RETRY_AFTER_MAX) <= 0;
  }

  /**
   * @param requests whether the peer accepts jobs
   */
  CoordinationConfig toConfig(boolean requests) {
    return new CoordinationConfig(
        defaultTimeout,
        maxTimeout,
        defaultAttempts,
        maxAttempts,
        Math.toIntExact(payloadSizeMax.toBytes()),
        policy,
        DIAL_LIMIT,
        lease,
        new JobQueueLimits(
            requests ? activeMax : 0,
            activeSizeMax.toBytes(),
            queueMax,
            queueSizeMax.toBytes(),
            retryAfter),
        new ClientLimits(clientOpenMax, clientRate, clientBurst, clientsMax),
        MAILBOX_CAPACITY,
        outcomesKept,
        drainLimit);
  }
}
