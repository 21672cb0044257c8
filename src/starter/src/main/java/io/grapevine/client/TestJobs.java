package io.grapevine.client;

/** Lets a test skip job delays. This bean exists only if {@code grapevine.test} is true. */
@FunctionalInterface
public interface TestJobs {
  /**
   * Makes all jobs due that are {@code SCHEDULED} because of a start time or a backoff. Concurrency
   * keys and predecessors still apply. Use {@link JobClient#await} to wait for the jobs.
   */
  void makeDue();
}
