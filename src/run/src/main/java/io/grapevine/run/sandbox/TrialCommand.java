package io.grapevine.run.sandbox;

import io.grapevine.run.folder.Folders;
import io.grapevine.run.supervisor.CommandScript;
import io.grapevine.run.supervisor.Runner;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.ReadablePaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.locks.LockSupport;

/**
 * A command that this machine runs for itself, to find out what works. It takes the same way as a
 * run, but needs no peer, and all its files are in a temporary directory. For one thread.
 */
final class TrialCommand implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** It has the directories of the command, and is itself closed to a sandbox. */
  final Path directory;

  final Supervisor supervisor;

  private final SandboxLevel level;
  private boolean isRunning;

  /** Something that becomes true in a while. */
  interface Condition {
    boolean holds() throws IOException;
  }

  TrialCommand(Runner runner, SandboxLevel level) throws IOException {
    this.level = level;
    directory = Files.createTempDirectory("grapevine-trial").toRealPath();
    supervisor = runner.supervisor(directory, Supervisor.newMark(), 0);
  }

  /** Where the command starts. */
  Path project() throws IOException {
    return Files.createDirectories(directory.resolve("project"));
  }

  /** Starts the command. Call it once. */
  void start(List<String> command, boolean hasInput, Optional<Supervisor.Terminal> terminal)
      throws IOException {
    Sandbox.Layout layout =
        new Sandbox.Layout(
            supervisor.name,
            directory,
            project(),
            Optional.empty(),
            Files.createDirectory(directory.resolve("home")),
            Files.createDirectory(directory.resolve("tmp")),
            new ReadablePaths(InstalledPrograms.readable(List.of()), List.of(directory)),
            List.of());
    Sandbox.Entrance entrance = level.sandbox().prepare(layout);
    supervisor.start(
        new Supervisor.Launch(
            entrance.wrapper(),
            new CommandScript(command, entrance.variables(), Optional.empty()),
            entrance.project().toString(),
            InstalledPrograms.variables(),
            hasInput,
            terminal,
            terminal.isPresent(),
            0,
            entrance.confinement()));
    isRunning = true;
    supervisor.release();
  }

  /** Waits for a minute at most, and returns whether the condition holds. */
  static boolean await(Condition condition) throws IOException {
    long begun = System.nanoTime();
    while (!condition.holds()) {
      long waited = System.nanoTime() - begun;
      if (waited > LIMIT.toNanos()) {
        return false;
      }
      LockSupport.parkNanos(Math.clamp(waited / 20, 1_000_000, 100_000_000));
    }
    return true;
  }

  /** Waits for the command and its output, and returns its exit status; empty if it has none. */
  OptionalInt awaitEnd() throws IOException {
    end(await(() -> !supervisor.isAlive()) ? LIMIT : Duration.ZERO);
    return supervisor.status();
  }

  /** Ends all processes of the command. */
  void end(Duration grace) {
    if (isRunning) {
      isRunning = false;
      supervisor.endInput();
      supervisor.end(grace);
    }
  }

  @Override
  public void close() {
    end(Duration.ZERO);
    supervisor.dispose();
    Folders.deleteOrWarn(directory);
  }
}
