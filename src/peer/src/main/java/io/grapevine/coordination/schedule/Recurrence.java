package io.grapevine.coordination.schedule;

import java.time.Instant;

/** When a schedule ticks: as a cron expression says, or at a fixed interval. Immutable. */
public sealed interface Recurrence permits Cron, Interval {
  /**
   * Returns the first tick after a moment.
   *
   * @param anchor any tick of the schedule, or the time of its creation. An interval counts from
   *     it, whereas a cron expression does not need it
   */
  Instant next(Instant after, Instant anchor);
}
