package io.grapevine.scheduler;

/**
 * A worker's speed for one kind of job, relative to the other workers.
 *
 * <p>An average of run times would mislead, because a worker that happened to get the long jobs
 * would seem slow. But jobs that follow each other in a queue are mostly alike. So whenever two
 * neighbours have run on different workers, that is treated as a match between the two, and both
 * ratings move towards the ratio of the two times, as in Elo's rating of chess players (1978).
 *
 * <p>For example, two new workers both have a {@link #slowness} of 1. A job takes 2 s on the first,
 * and the next job 1 s on the second. Their slowness becomes about 1.4 and 0.7. Later comparisons
 * move the ratings less, but old evidence decays exponentially, so a rating keeps following a
 * machine whose speed changes.
 *
 * <p>Two things keep noise out. Runs far below 100 ms have little weight, since they measure the
 * network and the JIT compiler. And a ratio that is far from its expectation is clipped, as in
 * Huber's robust estimator, so one unusual job cannot ruin a rating.
 */
final class Speed {
  /** The factor by which the weight of all earlier comparisons decays with each new one. */
  private static final double FADING = 0.9;

  /** Runs well below this many seconds measure the network and the JIT, not the machine. */
  private static final double NOISE_SECONDS = 0.1;

  /**
   * A prediction error is clipped at this multiple of the typical error, as in Huber's estimator
   * (1964).
   */
  private static final double OUTLIER = 2;

  /** Logarithm of {@link #slowness}. */
  private double rating;

  /** The usual difference between a ratio and its expectation, as a logarithm. */
  private double usualSurprise = 1;

  private double evidence;
  private boolean isKnown;

  /** The factor by which runs take longer here than at a usual worker. */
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
