package io.grapevine.run.supervisor;

import io.grapevine.run.console.OutputLog;
import io.grapevine.run.console.RunInput;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.system.Signal;
import io.grapevine.run.system.WindowsCommand;
import io.grapevine.run.terminal.TerminalMode;
import io.grapevine.run.terminal.WindowSize;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The supervisor on Windows. It is part of the peer's process, so a command ends with the peer and
 * its job goes to another machine.
 *
 * <p>SIGINT becomes Ctrl+C, and SIGTERM becomes Ctrl+Break. A command that asks for a terminal gets
 * pipes with a {@link LineDiscipline}.
 */
final class WindowsSupervisor extends Supervisor {
  private static final Logger LOG = LoggerFactory.getLogger(WindowsSupervisor.class);

  /** A process in a stuck driver or disk does not end, even when its job is terminated. */
  private static final Duration KILL_LIMIT = Duration.ofSeconds(5);

  /** Longer than a reader of the output may pause. */
  private static final Duration DELETE_LIMIT = Duration.ofMinutes(20);

  /** Null before the start, and if the command was refused. */
  private volatile @Nullable WindowsProcess process;

  private volatile boolean hasTerminal;

  WindowsSupervisor(Path folder, long mark) {
    super(folder, mark);
  }

  private Optional<WindowsProcess> process() {
    return Optional.ofNullable(process);
  }

  @Override
  public int start(Supervisor.Launch launch, boolean admitsShells) throws IOException {
    createFiles();
    process = null;
    hasTerminal = launch.terminal().isPresent();
    SortedMap<String, String> variables =
        WindowsCommand.variables(launch.own(), launch.command().variables());
    try {
      Path directory = Path.of(launch.directory());
      WindowsCommand command = WindowsCommand.of(launch.command().command(), directory, variables);
      if (hasTerminal) {
        note("on Windows the command has no terminal. It gets your keys line by line.\r");
      }
      WindowsProcess created = new WindowsProcess(this, launch, command, directory);
      process = created;
      report("group " + created.id);
      return created.id;
    } catch (WindowsCommand.RefusedException refused) {
      refuse(refused.status, String.valueOf(refused.getMessage()));
    } catch (InvalidPathException impossible) {
      refuse(126, "Windows cannot have the name of the command's directory. Rename it.");
    } catch (JobObject.StartException failed) {
      refuse(126, faultOfCommand(failed.code).orElseThrow(() -> failed));
    }
    return 0;
  }

  /** Empty for an error that is one of this machine, after which another one may try. */
  private static Optional<String> faultOfCommand(int error) {
    return switch (error) {
      case 193, 216 -> Optional.of("the file is no program for Windows on this processor.");
      case 267 ->
          Optional.of(
              "the directory of the command is missing, or its path is too long for Windows.");
      case 740 -> Optional.of("the program needs the rights of an administrator.");
      default -> Optional.empty();
    };
  }

  @Override
  public void release() {
    process().ifPresent(WindowsProcess::resume);
  }

  @Override
  public RunInput.Pipe stdin() {
    WindowsProcess running = process;
    return running != null ? running : new NoReader();
  }

  @Override
  public void endInput() {
    process().ifPresent(WindowsProcess::end);
  }

  @Override
  public boolean isAlive() {
    return process().filter(WindowsProcess::isAlive).isPresent();
  }

  @Override
  public boolean signal(Signal signal) {
    WindowsProcess running = process;
    if (running == null || running.hasExited()) {
      return false;
    }
    boolean isSent = ConsoleSignal.send(running.id, signal);
    if (!isSent && signal == Signal.INT && !running.hasExited()) {
      try {
        note("Ctrl+C does not reach this program. Press it again to end the run.");
      } catch (IOException full) {
        LOG.debug("A note was not added to the errors of a command", full);
      }
    }
    return isSent;
  }

  @Override
  public List<Integer> members() {
    return process().map(it -> it.job.processes()).orElse(List.of());
  }

  @Override
  public boolean usesMoreThan(long bytes) {
    return process().filter(it -> it.job.residentBytes() > bytes).isPresent();
  }

  /** At the limit an allocation fails, and a command may get by without it. */
  @Override
  public boolean hasRunOutOfMemory() throws IOException {
    return process().filter(it -> it.job.hasMetMemoryLimit()).isPresent()
        && status().orElse(1) != 0;
  }

  @Override
  public void maintain(OutputLog output) {
    process().ifPresent(it -> it.job.hasMetMemoryLimit());
  }

  @Override
  public boolean hasTerminal() {
    return hasTerminal;
  }

  @Override
  public CommandTerminal terminal(String engine) {
    return new CommandTerminal() {
      @Override
      public void resize(WindowSize size) {}

      @Override
      public TerminalMode mode() {
        return TerminalMode.ORDINARY;
      }

      @Override
      public boolean signal(Signal signal) {
        return WindowsSupervisor.this.signal(signal);
      }
    };
  }

  /** Only a command that still runs gets the grace. What it has left behind is killed at once. */
  @Override
  public boolean end(Duration grace) {
    WindowsProcess ending = process;
    if (ending == null) {
      return true;
    }
    boolean isInterrupted = Thread.interrupted();
    ending.end();
    if (grace.isPositive() && signal(Signal.TERM)) {
      isInterrupted |= await(ending::hasExited, grace);
    }
    boolean isOrderly = ending.hasExited();
    ending.job.terminate(Supervisor.KILLED);
    ending.resume();
    isInterrupted |= await(() -> !ending.isAlive() && members().isEmpty(), KILL_LIMIT);
    ending.job.close();
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
    return isOrderly && !ending.isAlive();
  }

  /** Waits for a condition in spite of interrupts, and returns whether there was one. */
  private static boolean await(BooleanSupplier condition, Duration limit) {
    long deadline = System.nanoTime() + limit.toNanos();
    boolean isInterrupted = false;
    for (long pause = 1; !condition.getAsBoolean() && System.nanoTime() - deadline < 0; ) {
      isInterrupted |= Thread.interrupted();
      LockSupport.parkNanos(pause * 1_000_000);
      pause = Math.min(2 * pause, 500);
    }
    return isInterrupted;
  }

  @Override
  public void dispose() {}

  /** Windows deletes no file that is open, so the rest goes when the last reader has left. */
  @Override
  public void deleteFolder() {
    if (!tryToDelete()) {
      Thread.ofVirtual()
          .name("grapevine-run-delete")
          .start(
              () -> {
                await(this::tryToDelete, DELETE_LIMIT);
                if (Files.exists(folder)) {
                  LOG.warn("{} is still in use. It is deleted at the next start.", folder);
                }
              });
    }
  }

  private boolean tryToDelete() {
    for (File file : Folders.list(folder)) {
      boolean _ = file.delete();
    }
    return folder.toFile().delete() || Files.notExists(folder);
  }

  /** The input of a command that was refused. */
  private static final class NoReader implements RunInput.Pipe {
    @Override
    public int offer(byte[] bytes, int offset, int length) {
      return 0;
    }

    @Override
    public void awaitRoom() {
      LockSupport.parkNanos(20_000_000);
    }

    @Override
    public void end() {}
  }
}
