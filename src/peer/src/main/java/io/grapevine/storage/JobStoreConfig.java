package io.grapevine.storage;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Retention limits and lease settings of a store.
 *
 * @param keptFor how long jobs that have succeeded are kept
 * @param deadKeptFor how long the other finished jobs are kept
 * @param maxKept the maximum number of jobs kept in each of these two groups
 * @param maxKeptBytes the maximum number of bytes of payloads and results in each group
 * @param maxResultsBytes the maximum total size of result files and dead jobs' files; null for the
 *     default, which depends on where files are stored
 * @param lease the time after which others take over the unfinished jobs of an unresponsive
 *     requester
 * @param mayBeShared whether another requester can open the database while this one runs
 */
public record JobStoreConfig(
    Duration keptFor,
    Duration deadKeptFor,
    long maxKept,
    long maxKeptBytes,
    @Nullable Long maxResultsBytes,
    Duration lease,
    boolean mayBeShared) {
  /** Returns a copy for a database that only this requester has open. */
  public JobStoreConfig unshared() {
    return new JobStoreConfig(
        keptFor, deadKeptFor, maxKept, maxKeptBytes, maxResultsBytes, lease, false);
  }

  /** Returns a copy whose retention limits are capped at these values. */
  public JobStoreConfig atMost(long jobs, long bytes) {
    return new JobStoreConfig(
        keptFor,
        deadKeptFor,
        Math.min(maxKept, jobs),
        Math.min(maxKeptBytes, bytes),
        Math.min(requireNonNullElse(maxResultsBytes, bytes), bytes),
        lease,
        mayBeShared);
  }
}
