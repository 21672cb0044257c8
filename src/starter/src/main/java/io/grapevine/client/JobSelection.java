package io.grapevine.client;

import java.util.List;
import java.util.stream.Stream;

/**
 * The jobs of this application that meet all given conditions. A batch counts as one job. For one
 * thread.
 *
 * {@snippet :
 * jobs.select().type("invoice").status(JobStatus.FAILED).retry();
 * }
 */
public interface JobSelection {
  JobSelection type(String type);

  /** Any of these. */
  JobSelection status(JobStatus... statuses);

  JobSelection label(String name, String value);

  JobSelection concurrencyKey(String key);

  /** The jobs, the newest first. They are read page by page, as the stream needs them. */
  Stream<JobInfo> stream();

  /**
   * Retries the jobs that have no retry yet, the oldest first, as {@link JobClient#retry} does.
   * Without a status, these are the ones that have failed, expired or were refused. A job that
   * cannot be retried is left out.
   *
   * @return the new jobs
   */
  List<JobId> retry();

  /**
   * Cancels the unfinished jobs, and returns their number. Their outcomes follow shortly.
   *
   * @throws IllegalStateException if there is no condition
   */
  long cancel();

  /**
   * Deletes the finished jobs, except those whose result a successor still needs, and returns their
   * number.
   *
   * @throws IllegalStateException if there is no condition
   */
  long delete();
}
