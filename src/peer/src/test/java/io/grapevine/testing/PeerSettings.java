package io.grapevine.testing;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.queue.StoreLimits;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.files.FileFolder;
import io.grapevine.files.TemporaryFolders;
import io.grapevine.job.selection.SelectionPolicy;
import java.time.Duration;

/** What a whole peer needs beyond the {@link Settings} of its cores. */
public final class PeerSettings {
  private PeerSettings() {}

  /** A new folder, which is created at its first use and deleted when the process ends. */
  public static FileFolder folder() {
    return new FileFolder(TemporaryFolders.newPath(), false);
  }

  public static CoordinationConfig coordination() {
    return new CoordinationConfig(
        10,
        SelectionPolicy.SOONEST,
        Duration.ofSeconds(3),
        Duration.ofSeconds(5),
        Settings.queue(),
        new StoreLimits(
            new StoredQueue.Size(10_000_000, 20L << 30),
            new StoredQueue.Size(5_000_000, 10L << 30),
            10_000),
        10_000,
        Duration.ofSeconds(20));
  }
}
