package io.grapevine.cli;

import io.grapevine.cli.slots.LoadFailedException;
import io.grapevine.cli.slots.LoadFailedException.Remedy;
import io.grapevine.cli.slots.SourceWatcher;
import io.grapevine.cli.slots.TaskHost;
import io.grapevine.cli.slots.TaskProgram;
import io.grapevine.cli.slots.WorkerOutput;
import io.grapevine.work.RunningCode;
import io.grapevine.work.SlotTasks;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import picocli.CommandLine.ExitCode;

/**
 * Keeps a peer and its slots in step. The tasks load before the peer starts, and the peer drains
 * before the slots stop. Work types are fixed at the peer's start, so with {@code --reload} a
 * change to the tasks themselves restarts it.
 */
final class TaskWorker {
  private final TaskProgram program;
  private final TaskHost host;
  private final WorkerOutput output;
  private final PeerStarter starter;
  private final Semaphore changes = new Semaphore(0);
  private volatile Closeable peer = () -> {};
  private SlotTasks tasks = SlotTasks.NONE;

  /** Starts the peer for the given tasks, and returns a handle that stops it. */
  @FunctionalInterface
  interface PeerStarter {
    Closeable start(SlotTasks tasks) throws IOException;
  }

  TaskWorker(TaskProgram program, TaskHost host, WorkerOutput output, PeerStarter starter) {
    this.program = program;
    this.host = host;
    this.output = output;
    this.starter = starter;
  }

  /**
   * Returns once the peer has started.
   *
   * @param watches whether to reload whenever a source file changes
   */
  void start(boolean watches) throws IOException {
    for (Path file : program.files()) {
      if (!Files.isRegularFile(file)) {
        throw new IOException("There is no file %s.".formatted(file));
      }
    }
    // Files may change, and a signal may come, during the first import too.
    if (watches) {
      SourceWatcher watcher = new SourceWatcher(program);
      Thread.ofPlatform()
          .daemon()
          .name("grapevine-watch")
          .start(() -> watcher.watch(changes::release));
    }
    HangupSignal.handle(changes::release);
    try {
      tasks = host.load();
    } catch (LoadFailedException failed) {
      output.report(String.valueOf(failed.getMessage()));
      stop();
      throw new IOException(
          failed.remedy() == Remedy.FIX_INTERPRETER
              ? program.advice()
              : "The tasks did not start. The error above says why.",
          failed);
    }
    Runtime.getRuntime().addShutdownHook(new Thread(this::stop));
    RunningCode.report(host.version(), null);
    peer = starter.start(tasks);
    // During a restart, only this thread keeps the process alive.
    Thread.ofPlatform().name("grapevine-reload").daemon(!watches).start(() -> follow(watches));
  }

  private void follow(boolean mayRestart) {
    try {
      while (true) {
        changes.acquireUninterruptibly();
        changes.drainPermits();
        reload(mayRestart);
      }
    } catch (IOException | RuntimeException failed) {
      output.report("The worker failed to restart: " + failed.getMessage());
      System.exit(ExitCode.SOFTWARE);
    }
  }

  private void reload(boolean mayRestart) throws IOException {
    try {
      host.reload();
      reloaded();
    } catch (IOException failed) {
      if (mayRestart && failed instanceof LoadFailedException it && it.remedy() == Remedy.RESTART) {
        restart();
      } else {
        notReloaded(failed);
      }
    }
  }

  private void restart() throws IOException {
    output.report(
        "The tasks have changed, so the worker restarts once its running jobs have finished.");
    peer.close();
    try {
      tasks = host.load();
      reloaded();
    } catch (IOException failed) {
      notReloaded(failed);
    }
    peer = starter.start(tasks);
  }

  private void reloaded() {
    RunningCode.report(host.version(), null);
    output.report(
        "Reloaded %s. Running jobs finish with the old code."
            .formatted(String.join(", ", program.modules())));
  }

  private void notReloaded(IOException failed) {
    RunningCode.report(host.version(), String.valueOf(failed.getMessage()));
    output.report(failed.getMessage() + " The old code keeps running.");
  }

  /**
   * Waits for the peer to drain, and then for the slots to exit. Once this process has exited,
   * systemd or a container runtime kills the slots, which would lose their buffered writes.
   */
  private void stop() {
    try {
      peer.close();
    } catch (IOException | IllegalStateException _) {
      // The peer has stopped, but cannot remove its own shutdown hook during the shutdown.
    }
    host.stop();
    output.flush();
  }
}
