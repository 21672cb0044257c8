package io.grapevine.storage;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Limits of a store.
 *
 * @param keptFor how long jobs that have succeeded are kept
 * @param deadKeptFor how long the other finished jobs are kept
 * @param maxKept the maximum number of jobs that are kept of each of these two groups
 * @param maxKeptBytes the maximum number of bytes of payloads and results in each group
 * @param maxResultsBytes the most bytes in the files of results and of dead jobs; absent for the
 *     default, which depends on where files are stored
 * @param lease the time after which others take over the unfinished jobs of a silent requester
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
