package io.grapevine.testing;

import io.grapevine.job.WorkType;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.ReconnectPolicy;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.queue.JobQueueLimits;
import java.time.Duration;
import java.util.Map;

/** Settings that fit most tests. */
public final class Settings {
  private Settings() {}

  /** A scheduler with a durable store. */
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
        ReconnectPolicy.defaults(),
        queue,
        true,
        10_000);
  }

  public static JobQueueLimits queue() {
    return new JobQueueLimits(1_000, 256L << 20, 10_000, 32L << 20);
  }

  /** A worker without attributes and a disk. */
  public static WorkerSettings worker(Map<WorkType, Integer> concurrency) {
    return new WorkerSettings(concurrency);
  }
}
