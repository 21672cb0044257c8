package io.grapevine.scheduler;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The time of an attempt from its award to its result, from which a worker's {@link Speed} is
 * learned.
 */
final class Run {
  private final Speed speed;

  /** In seconds since 1970, since each decision looks at all runs. */
  private final double startedAt;

  private double succeededAt = Double.POSITIVE_INFINITY;

  /** The runs before and after this one in the queue, if other workers have them. */
  private final List<Run> neighbours = new ArrayList<>();

  private boolean isOver;

  Run(Speed speed, Instant startedAt) {
    this.speed = speed;

    this.startedAt = epochSeconds(startedAt);
  }

  /** This run was awarded next after the other one. */
  void follows(Run other) {
    if (other.speed != speed) {
      neighbours.add(other);
      if (!other.isOver) {
        other.neighbours.add(this);
      }
    }
  }

  /** The run has a result: it is compared with the neighbours that have theirs. */
  void succeeded(Instant now) {
    succeededAt = epochSeconds(now);
    for (Run other : neighbours) {
      if (Double.isFinite(other.succeededAt)) {
        speed.compare(seconds(now), other.speed, other.seconds(now));
      }
    }
  }

  /** The run is over. Without this, each run would keep all earlier ones in memory. */
  void close() {
    isOver = true;
    neighbours.clear();
  }

  /** Seconds up to the result or until now; above 0. */
  double seconds(Instant now) {
    return Math.max(Math.min(epochSeconds(now), succeededAt) - startedAt, 1e-6);
  }

  /** Whether it still tells how the worker is now: for as long after its end as it took. */
  boolean isCurrent(Instant now) {
    return epochSeconds(now) < succeededAt + (succeededAt - startedAt);
  }

  private static double epochSeconds(Instant instant) {
    return instant.getEpochSecond() + instant.getNano() / 1e9;
  }
}
