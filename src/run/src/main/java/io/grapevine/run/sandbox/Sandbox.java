package io.grapevine.run.sandbox;

import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.Confinement;
import io.grapevine.run.system.ReadablePaths;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides what a command sees of this machine. There is one implementation for each {@link
 * SandboxLevel}.
 *
 * <p>A sandbox starts nothing itself. It turns the {@link Layout} of a run into an {@link
 * Entrance}, and the {@link Supervisor} starts the command through that. Input, output, signals and
 * the end of a command are therefore the same at each level.
 */
public interface Sandbox {
  /** Every JVM reads its options from this variable. */
  String JAVA_OPTIONS = "JAVA_TOOL_OPTIONS";

  /**
   * Prepares one start of a command. No process of the run may be alive.
   *
   * @throws IOException if the system refuses; the command must not start in another way then
   */
  Entrance prepare(Layout layout) throws IOException;

  /**
   * The directories and devices of one run, as this peer sees them. A command can change what is
   * inside its directories, but cannot replace the directories themselves.
   *
   * @param name unique on this machine, and not predictable by its other users
   * @param attempt for files of the sandbox itself; closed to the command
   * @param project the root of the workspace
   * @param requesterPath the path of the project at the requester; any text may arrive here
   * @param devices those of GPUs; empty if the run has none
   */
  record Layout(
      String name,
      Path attempt,
      Path project,
      Optional<String> requesterPath,
      Path home,
      Path temporary,
      ReadablePaths readable,
      List<Path> devices) {}

  /**
   * The way into a sandbox. The caller closes its confinement after the start.
   *
   * @param wrapper a program with options that runs its further arguments in a new session
   * @param project the root of the workspace, as the command sees it
   * @param temporary a short path of the temporary directory, as the command sees it
   * @param variables those that tell the command where its directories are
   */
  record Entrance(
      List<String> wrapper,
      Path project,
      Path temporary,
      Map<String, String> variables,
      Confinement confinement) {}
}
