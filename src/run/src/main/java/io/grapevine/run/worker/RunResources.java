package io.grapevine.run.worker;

import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.workspace.WorkFolders;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * What all runs of this machine share.
 *
 * @param hidden the peer's files, which no command may read
 */
record RunResources(
    Lending lending,
    WorkFolders folders,
    Processors processors,
    Gpus gpus,
    List<Path> hidden,
    Times times) {
  /**
   * @param grace between SIGTERM and SIGKILL
   * @param checkpoint between two checkpoints
   * @param adoption after which a command of an earlier process ends if its job is not resumed
   * @param diskCheck between two looks at the disk, which is cleaned up if it is full
   * @param lateWriters how long processes may keep the output open after the command has ended
   */
  record Times(
      Duration grace,
      Duration checkpoint,
      Duration adoption,
      Duration diskCheck,
      Duration lateWriters) {
    static final Times DEFAULT =
        new Times(
            Duration.ofSeconds(10),
            Duration.ofMinutes(5),
            Duration.ofMinutes(1),
            Duration.ofSeconds(5),
            Duration.ofSeconds(5));
  }
}
