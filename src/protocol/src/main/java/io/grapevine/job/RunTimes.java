package io.grapevine.job;

import java.util.Arrays;

/**
 * How long jobs take: the median of the latest runs, so that a single long job changes nothing. For
 * one thread.
 */
public final class RunTimes {
  private static final int RUNS_MAX = 9;

  private final double[] latest = new double[RUNS_MAX];
  private long count;
  private double median;

  /** Adds a run of so many seconds. */
  public void add(double seconds) {
    latest[(int) (count++ % RUNS_MAX)] = seconds;
    double[] sorted = Arrays.copyOf(latest, (int) Math.min(count, RUNS_MAX));
    Arrays.sort(sorted);
    median = sorted[(sorted.length - 1) / 2];
  }

  /** The expected length of a run, in seconds; 0 if none is known. */
  public double expected() {
    return median;
  }
}
