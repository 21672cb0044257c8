package io.grapevine.work.runner;

import java.time.Duration;

/**
 * Limits of the runner.
 *
 * @param resultSizeMax bytes of a result; a larger one is a permanent failure
 * @param stopGrace how long an interrupted handler may take to return before its thread is
 *     abandoned
 * @param progressInterval shortest time between two reports of progress of one run
 * @param abandonedMax limit of abandoned threads; while they are alive, new runs fail
 */
public record RunnerConfig(
    int resultSizeMax, Duration stopGrace, Duration progressInterval, int abandonedMax) {

  /** 5 s of grace, progress 4 times a second, 16 abandoned threads. */
  public static RunnerConfig of(int resultSizeMax) {
    return new RunnerConfig(resultSizeMax, Duration.ofSeconds(5), Duration.ofMillis(250), 16);
  }
}
