package io.grapevine.testing;

import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.job.WorkType;
import io.grapevine.work.runner.Availability;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.HandlerRunner;
import io.grapevine.work.runner.RunnerConfig;
import java.util.Map;

/** Runners of handlers that are available at any time, and make no traces. */
public final class Runners {
  private Runners() {}

  /** With the usual limits. */
  public static HandlerRunner of(HandlerCatalog catalog, Map<WorkType, Integer> concurrency) {
    return of(catalog, concurrency, RunnerConfig.of(PeerSettings.folder(), JobSamples.peer(0), 2));
  }

  public static HandlerRunner of(
      HandlerCatalog catalog, Map<WorkType, Integer> concurrency, RunnerConfig config) {
    return new HandlerRunner(catalog, concurrency, config, Availability.always(), JobTracing.NONE);
  }
}
