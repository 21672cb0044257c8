package io.grapevine.scheduler;

/**
 * How fast a worker is for a kind of job, compared with the other workers.
 *
 * <p>Run times alone do not tell: a worker that happened to get the long jobs would seem slow. But
 * jobs that follow each other in a queue are mostly alike. So whenever two of them ran on different
 * workers, both ratings move towards the ratio of the two times, as in Elo's rating of chess
 * players (1978). Very short runs count little, and so does a ratio that is far from those before
 * it.
 */
final class Speed {
  /** Weight of a comparison after each later one. */
  private static final double FADING = 0.9;

  /** Runs well below this many seconds measure the network and the compiler, not the machine. */
  private static final double NOISE_SECONDS = 0.1;

  /** A surprise counts up to so many times the usual one, as in Huber's estimator (1964). */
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

  /** A job took so many seconds here, and its neighbour in the queue at the other worker. */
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
