package io.grapevine.work.runner;

import io.grapevine.coordination.machine.Spool;
import java.time.Duration;

/**
 * Limits of the runner.
 *
 * @param spool takes large results
 * @param stopGrace how long an interrupted handler may take to return before its thread is
 *     abandoned
 * @param progressInterval shortest time between two reports of progress of one run
 * @param maxAbandoned limit of abandoned threads; while they are alive, the worker is unable to
 *     work
 */
public record RunnerConfig(
    Spool spool, Duration stopGrace, Duration progressInterval, int maxAbandoned) {

  /**
   * Returns the defaults: a grace period of 5 s, 4 progress reports a second, and 16 abandoned
   * threads.
   */
  public static RunnerConfig of(Spool spool) {
    return new RunnerConfig(spool, Duration.ofSeconds(5), Duration.ofMillis(250), 16);
  }
}
