package io.grapevine.work.runner;

import io.grapevine.coordination.machine.Spool;
import java.time.Duration;

/**
 * Limits of the runner.
 *
 * @param spool takes large results
 * @param stopGrace how long an interrupted handler may take to return before its thread counts as
 *     stuck
 * @param progressInterval shortest time between two reports of progress of one run
 * @param sharedSlots the slots of the types that have no concurrency of their own
 */
public record RunnerConfig(
    Spool spool, Duration stopGrace, Duration progressInterval, int sharedSlots) {

  /** Returns the defaults: a grace period of 5 s, and 4 progress reports a second. */
  public static RunnerConfig of(Spool spool, int sharedSlots) {
    return new RunnerConfig(spool, Duration.ofSeconds(5), Duration.ofMillis(250), sharedSlots);
  }
}
