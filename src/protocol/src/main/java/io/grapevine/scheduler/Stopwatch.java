package io.grapevine.scheduler;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Times one attempt from its award to its result. It also knows the attempts that were awarded just
 * before and after it to other workers, and compares its time with theirs to rate the workers'
 * {@link Speed}.
 */
final class Stopwatch {
  private final Speed speed;

  /** In epoch seconds, as a double: each decision reads all stopwatches, so this must be cheap. */
  private double startedAt;

  /** Whether the worker had no slot for the attempt when it was awarded. */
  boolean mayWait;

  private double succeededAt = Double.POSITIVE_INFINITY;

  /** The attempts that were awarded just before and after this one, if other workers have them. */
  private final List<Stopwatch> neighbours = new ArrayList<>();

  private boolean isOver;

  Stopwatch(Speed speed, Instant startedAt) {
    this.speed = speed;

    this.startedAt = epochSeconds(startedAt);
  }

  /** Notes that this attempt was awarded next after the other one. */
  void follows(Stopwatch other) {
    if (other.speed != speed) {
      neighbours.add(other);
      if (!other.isOver) {
        other.neighbours.add(this);
      }
    }
  }

  /** Leaves out a wait at the worker, so that only these seconds count. */
  void shortenTo(double seconds, Instant now) {
    startedAt = epochSeconds(now) - seconds;
  }

  /** Stops at the result, and compares the time with those of the neighbours that have finished. */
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

  /** Seconds up to the result or until now; above 0. */
  double seconds(Instant now) {
    return Math.max(Math.min(epochSeconds(now), succeededAt) - startedAt, 1e-6);
  }

  /**
   * Whether the time is recent enough to describe the worker: a result of 5 s counts for 5 s more.
   */
  boolean isCurrent(Instant now) {
    return epochSeconds(now) < succeededAt + (succeededAt - startedAt);
  }

  private static double epochSeconds(Instant instant) {
    return instant.getEpochSecond() + instant.getNano() / 1e9;
  }
}
