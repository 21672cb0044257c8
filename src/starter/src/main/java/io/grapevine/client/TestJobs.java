package io.grapevine.client;

/** Lets a test skip waiting. There is a bean of this type if {@code grapevine.test} is true. */
@FunctionalInterface
public interface TestJobs {
  /**
   * Makes every job due that is {@code SCHEDULED} for a time or for its backoff. Concurrency keys
   * and predecessors still apply. Use {@link JobClient#await} to wait for the jobs.
   */
  void makeDue();
}
