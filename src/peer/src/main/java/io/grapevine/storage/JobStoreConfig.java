package io.grapevine.storage;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.storage.sql.Columns;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Retention limits and lease settings of a store.
 *
 * @param keptFor how long jobs that have succeeded are kept
 * @param deadKeptFor how long the other finished jobs are kept
 * @param keptAtLeast how long a finished job is protected from the limits below
 * @param maxKept the maximum number of unprotected jobs kept in each of these two groups
 * @param maxKeptBytes the maximum number of bytes of their payloads and results in each group
 * @param maxResultsBytes the maximum total size of protected jobs, result files and dead jobs'
 *     files; null for the default, which depends on where files are stored
 * @param lease the time after which others take over the unfinished jobs of an unresponsive
 *     requester
 * @param mayBeShared whether another requester can open the database while this one runs
 */
public record JobStoreConfig(
    Duration keptFor,
    Duration deadKeptFor,
    Duration keptAtLeast,
    long maxKept,
    long maxKeptBytes,
    @Nullable Long maxResultsBytes,
    Duration lease,
    boolean mayBeShared) {
  /** Returns a copy for a database that only this requester has open. */
  public JobStoreConfig unshared() {
    return new JobStoreConfig(
        keptFor, deadKeptFor, keptAtLeast, maxKept, maxKeptBytes, maxResultsBytes, lease, false);
  }

  /**
   * Returns the time, in nanoseconds since 1970, after which a job must have finished to be
   * protected now.
   */
  public long protectedSince(Instant now) {
    return keptAtLeast.isZero() ? Long.MAX_VALUE : Columns.nanos(now.minus(keptAtLeast));
  }

  /**
   * Returns a copy for a temporary store, which protects no job and keeps at most these amounts.
   */
  public JobStoreConfig temporary(long jobs, long bytes) {
    return new JobStoreConfig(
        keptFor,
        deadKeptFor,
        Duration.ZERO,
        Math.min(maxKept, jobs),
        Math.min(maxKeptBytes, bytes),
        Math.min(requireNonNullElse(maxResultsBytes, bytes), bytes),
        lease,
        mayBeShared);
  }
}
