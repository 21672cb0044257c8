package io.grapevine.scheduler.market;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Times one attempt from its award to its result. It also links to the attempts awarded immediately
 * before and after it, if they ran on other workers, and compares the times to rate the workers'
 * {@link Speed}.
 */
public final class Stopwatch {
  private final Speed speed;

  /**
   * The start time in epoch seconds. It is a double for speed, because every matching decision
   * reads all stopwatches.
   */
  private double startedAt;

  /** Whether the worker had no slot for the attempt when it was awarded. */
  boolean mayWait;

  private double succeededAt = Double.POSITIVE_INFINITY;

  /**
   * The attempts that were awarded just before and after this one, if they went to other workers.
   */
  private final List<Stopwatch> neighbours = new ArrayList<>();

  private boolean isOver;

  public Stopwatch(Speed speed, Instant startedAt) {
    this.speed = speed;

    this.startedAt = epochSeconds(startedAt);
  }

  /** Records that this attempt was awarded immediately after the other one. */
  void follows(Stopwatch other) {
    if (other.speed != speed) {
      neighbours.add(other);
      if (!other.isOver) {
        other.neighbours.add(this);
      }
    }
  }

  /** Sets the elapsed time to {@code seconds}, to exclude time spent waiting at the worker. */
  void shortenTo(double seconds, Instant now) {
    startedAt = epochSeconds(now) - seconds;
  }

  /**
   * Stops the stopwatch, and compares its time with those of the neighbouring attempts that have
   * succeeded.
   */
  void succeeded(Instant now) {
    succeededAt = epochSeconds(now);
    for (Stopwatch other : neighbours) {
      if (Double.isFinite(other.succeededAt)) {
        speed.compare(seconds(now), other.speed, other.seconds(now));
      }
    }
  }

  /** Unlinks the neighbours. Without this, each stopwatch would keep all earlier ones in memory. */
  void close() {
    isOver = true;
    neighbours.clear();
  }

  /**
   * Returns the elapsed seconds until the result, or until now if there is none yet. Always
   * positive.
   */
  double seconds(Instant now) {
    return Math.max(Math.min(epochSeconds(now), succeededAt) - startedAt, 1e-6);
  }

  /**
   * Whether the measurement is recent enough to describe the worker. For example, a run that took 5
   * s stays current for 5 s after it ends.
   */
  boolean isCurrent(Instant now) {
    return epochSeconds(now) < succeededAt + (succeededAt - startedAt);
  }

  private static double epochSeconds(Instant instant) {
    return instant.getEpochSecond() + instant.getNano() / 1e9;
  }
}
