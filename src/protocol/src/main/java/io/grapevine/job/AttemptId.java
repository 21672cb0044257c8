package io.grapevine.job;

/**
 * Identifies one award of a job to one worker.
 *
 * @param number the number of the award within its job, counted from 1
 */
public record AttemptId(JobId job, int number) {
  /**
   * @throws IllegalArgumentException if the number is below 1
   */
  public AttemptId {
    if (number < 1) {
      throw new IllegalArgumentException("attempt number must be at least 1");
    }
  }

  @Override
  public String toString() {
    return job + "#" + number;
  }
}
