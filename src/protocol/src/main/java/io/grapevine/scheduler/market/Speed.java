package io.grapevine.scheduler.market;

/**
 * A worker's speed for one kind of job, relative to the other workers.
 *
 * <p>An average of run times would mislead, because a worker that happened to get the long jobs
 * would seem slow. But consecutive jobs in a queue are usually similar. So whenever two consecutive
 * jobs have run on different workers, that is treated as a match between the two, and both ratings
 * move towards the ratio of the two times, as in the Elo rating system (1978).
 *
 * <p>For example, two new workers both have a {@link #slowness} of 1. A job takes 2 s on the first,
 * and the next job 1 s on the second. Their slowness values become about 1.4 and 0.7. Later
 * comparisons move the ratings less, but old evidence decays exponentially, so a rating keeps
 * following a machine whose speed changes.
 *
 * <p>Two mechanisms filter out noise. Runs far below 100 ms have little weight, since they measure
 * the network and the JIT compiler. And a ratio that is far from its expectation is clipped, as in
 * Huber's robust estimator, so one unusual job cannot ruin a rating.
 */
final class Speed {
  /** The factor by which the weight of all earlier comparisons decays with each new one. */
  private static final double FADING = 0.9;

  /**
   * The run time in seconds below which measurements mostly reflect the network and the JIT
   * compiler, not the machine.
   */
  private static final double NOISE_SECONDS = 0.1;

  /**
   * A prediction error is clipped at this multiple of the typical error, as in Huber's estimator
   * (1964).
   */
  private static final double OUTLIER = 2;

  /** Logarithm of {@link #slowness}. */
  private double rating;

  /** The typical prediction error of a run time ratio, on a logarithmic scale. */
  private double usualSurprise = 1;

  private double evidence;
  private boolean isKnown;

  /** Returns the factor by which runs take longer on this worker than on a typical one. */
  double slowness() {
    return Math.exp(rating);
  }

  boolean isKnown() {
    return isKnown;
  }

  /**
   * Updates both ratings from the run times of two consecutive jobs, one at this worker and one at
   * the other.
   */
  void compare(double seconds, Speed other, double otherSeconds) {
    double surprise = Math.log(seconds / otherSeconds) - (rating - other.rating);
    double limit = OUTLIER * Math.max(usualSurprise, other.usualSurprise);
    double shorter = Math.min(seconds, otherSeconds);
    double weight = shorter / (shorter + NOISE_SECONDS);
    move(surprise, limit, weight);
    other.move(-surprise, limit, weight);
  }

  private void move(double surprise, double limit, double weight) {
    evidence = evidence * FADING + weight;
    double gain = weight / (evidence + 1);
    rating += gain * Math.clamp(surprise, -limit, limit);
    usualSurprise += gain * (Math.abs(surprise) - usualSurprise);
    isKnown = true;
  }

  /** Forgets all comparisons, and assumes that the worker is no slower than the other one. */
  void reset(Speed other) {
    rating = Math.min(rating, other.rating);
    evidence = 0;
    usualSurprise = 1;
    isKnown = true;
  }
}
