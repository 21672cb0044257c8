package io.grapevine.job;

import java.util.Arrays;

/**
 * Estimates the run time of jobs as the median of the latest runs, which ignores outliers. Not
 * thread-safe.
 */
public final class RunTimes {
  private static final int MAX_RUNS = 9;

  private final double[] latest = new double[MAX_RUNS];
  private long count;
  private double median;

  /** Records the duration of one run. */
  public void add(double seconds) {
    latest[(int) (count++ % MAX_RUNS)] = seconds;
    double[] sorted = Arrays.copyOf(latest, (int) Math.min(count, MAX_RUNS));
    Arrays.sort(sorted);
    median = sorted[(sorted.length - 1) / 2];
  }

  /** Returns the expected run time in seconds, or 0 if no run has been recorded. */
  public double expected() {
    return median;
  }
}
