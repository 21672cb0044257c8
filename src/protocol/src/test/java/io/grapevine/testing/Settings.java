package io.grapevine.testing;

import io.grapevine.job.WorkType;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.ReconnectPolicy;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.queue.JobQueueLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** Settings that fit most tests. */
public final class Settings {
  /** The work type that is long-running with these settings. */
  public static final WorkType LONG_RUNNING = new WorkType("train");

  /** The work type whose jobs may name files with these settings. */
  public static final WorkType WITH_FILES = new WorkType("with-files");

  private Settings() {}

  /** A scheduler with a durable journal. */
  public static SchedulerConfig scheduler(PeerId self) {
    return scheduler(self, queue());
  }

  /** The same with other limits for the jobs in memory. */
  public static SchedulerConfig scheduler(PeerId self, JobQueueLimits queue) {
    return new SchedulerConfig(
        self,
        SelectionPolicy.SOONEST,
        Duration.ofSeconds(3),
        Duration.ofSeconds(5),
        Set.of(LONG_RUNNING),
        Set.of(WITH_FILES),
        ReconnectPolicy.defaults(),
        queue,
        true,
        10_000);
  }

  /** A new folder for the logs of shares. It does not exist until a runner needs it. */
  public static Path shareLogs() {
    return Path.of("target", "share-logs", UUID.randomUUID().toString());
  }

  public static JobQueueLimits queue() {
    return new JobQueueLimits(1_000, 256L << 20, 10_000, 32L << 20);
  }

  /** A worker without attributes and a disk. */
  public static WorkerSettings worker(Map<WorkType, Integer> concurrency) {
    return new WorkerSettings(concurrency);
  }
}
