package io.grapevine.client;

import java.util.List;
import java.util.stream.Stream;

/**
 * Selects this application's jobs that meet all the given conditions. A batch counts as one job.
 * Not thread-safe.
 *
 * {@snippet :
 * jobs.select().type("invoice").status(JobStatus.FAILED).retry();
 * }
 */
public interface JobSelection {
  JobSelection type(String type);

  /** Selects jobs that have any of these statuses. */
  JobSelection status(JobStatus... statuses);

  JobSelection label(String name, String value);

  JobSelection concurrencyKey(String key);

  /**
   * Returns the selected jobs, newest first. Pages are fetched lazily as the stream is consumed.
   */
  Stream<JobInfo> stream();

  /**
   * Retries the selected jobs that have not been retried yet, in the order in which they were first
   * submitted, as {@link JobClient#retry} does. If no status was specified, this applies to failed,
   * expired and refused jobs, and to those that were cancelled because a predecessor did not
   * succeed. Jobs that cannot be retried are skipped.
   *
   * @return the new jobs
   */
  List<JobId> retry();

  /**
   * Cancels the selected unfinished jobs and returns their number. Their outcomes are recorded
   * asynchronously.
   *
   * @throws IllegalStateException if no condition was specified, or if the caller is in a
   *     transaction that submissions join
   */
  long cancel();

  /**
   * Releases the selected finished jobs as {@link JobClient#release} does, and returns their
   * number.
   *
   * @throws IllegalStateException if no condition was specified
   */
  long release();

  /**
   * Deletes the selected finished jobs as {@link JobClient#delete} does, and returns their number.
   * It skips the jobs which that method refuses, and cancelled retries.
   *
   * @throws IllegalStateException if no condition was specified
   */
  long delete();
}
