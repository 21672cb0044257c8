package io.grapevine.work.runner;

import io.grapevine.files.FileFolder;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;

/**
 * Configuration of the {@link HandlerRunner}.
 *
 * @param folder the folder for the files of results
 * @param self the id of the local peer
 * @param stopGrace how long an interrupted handler may take to return before its thread counts as
 *     stuck
 * @param progressInterval the minimum interval between a run's progress reports
 * @param sharedSlots the number of slots shared by the types that do not set a concurrency
 */
public record RunnerConfig(
    FileFolder folder,
    PeerId self,
    Duration stopGrace,
    Duration progressInterval,
    int sharedSlots) {

  /** Returns the defaults: a grace period of 5 s, and 4 progress reports a second. */
  public static RunnerConfig of(FileFolder folder, PeerId self, int sharedSlots) {
    return new RunnerConfig(
        folder, self, Duration.ofSeconds(5), Duration.ofMillis(250), sharedSlots);
  }
}
