package io.grapevine.llm.worker;

import java.time.Duration;
import java.util.Optional;

/**
 * How fast one model of a server answers of late. The weight of an answer decays with those after
 * it. For one thread.
 */
final class ModelSpeed {
  /** Tokens of a typical answer; the length of the next one is not known. */
  static final int ANSWER_TOKENS = 250;

  /** The assumed time to load a model, before the first time is measured. */
  static final Duration UNKNOWN_LOADING = Duration.ofSeconds(10);

  private static final double LATEST_WEIGHT = 0.3;

  private double nanosPerToken = Double.NaN;
  private double nanosToFirstToken = Double.NaN;
  private double nanosFromUnloaded = Double.NaN;

  /**
   * Learns from an answer.
   *
   * @param isLoaded whether the model was in memory before
   * @param isWarm whether the conversation was in the server's cache before
   */
  void learn(AnswerTime time, boolean isLoaded, boolean isWarm) {
    double toFirstToken = (double) time.toFirstToken().toNanos();
    boolean isStartKnown = toFirstToken > 0;
    if (!time.isRepresentative() || (!isLoaded && !isStartKnown)) {
      return;
    }
    nanosPerToken = mean(nanosPerToken, (double) time.generating().toNanos() / time.tokens());
    if (!isLoaded) {
      nanosFromUnloaded = mean(nanosFromUnloaded, toFirstToken);
    } else if (!isWarm && isStartKnown) {
      nanosToFirstToken = mean(nanosToFirstToken, toFirstToken);
    }
  }

  private static double mean(double mean, double latest) {
    return Double.isNaN(mean) ? latest : mean + LATEST_WEIGHT * (latest - mean);
  }

  /** The time of a typical answer; empty before the first one. */
  Optional<Duration> expected(boolean isLoaded) {
    if (Double.isNaN(nanosPerToken)) {
      return Optional.empty();
    }
    double start = isLoaded ? nanosToFirstToken : nanosFromUnloaded;
    if (Double.isNaN(start)) {
      start = isLoaded ? 0 : UNKNOWN_LOADING.toNanos();
    }
    return Optional.of(Duration.ofNanos((long) (start + ANSWER_TOKENS * nanosPerToken)));
  }
}
