package io.grapevine.storage.jobs;

import java.time.Duration;

/**
 * Limits of a journal.
 *
 * @param keptFor how long finished jobs are kept
 * @param keptMax most finished jobs that are kept
 * @param keptBytesMax most bytes of payloads and results of finished jobs
 * @param lease time after which others take over the unfinished jobs of a silent requester
 * @param mayBeShared whether another requester can open the database while this one runs
 */
public record JournalConfig(
    Duration keptFor, long keptMax, long keptBytesMax, Duration lease, boolean mayBeShared) {
  /** Creates the limits for a database that may be shared. */
  public JournalConfig(Duration keptFor, long keptMax, long keptBytesMax, Duration lease) {
    this(keptFor, keptMax, keptBytesMax, lease, true);
  }

  /** Returns a copy for a database that only this requester has open. */
  public JournalConfig unshared() {
    return new JournalConfig(keptFor, keptMax, keptBytesMax, lease, false);
  }

  /** Returns a copy whose retention limits are capped at these values. */
  public JournalConfig atMost(long jobs, long bytes) {
    return new JournalConfig(
        keptFor, Math.min(keptMax, jobs), Math.min(keptBytesMax, bytes), lease, mayBeShared);
  }
}
