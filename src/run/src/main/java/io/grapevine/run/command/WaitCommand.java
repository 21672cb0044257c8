package io.grapevine.run.command;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.Command;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * {@code grapevine wait}: waits until runs are over and their files are here. It never ends a run,
 * and for a run that is over it only repeats the answer, so a caller can use it again and again.
 *
 * <p>A thread of its own follows each run, so that {@code --timeout} also holds while the peer is
 * silent or files are on their way. The {@link BackgroundCollector} completes what that thread has
 * begun, as it does after a crash.
 */
record WaitCommand(Terminal terminal, PeerClient peer) {
  /**
   * The time of {@code --timeout} has passed, and a run goes on: EX_TEMPFAIL of sysexits.h. It is
   * not 124, since a caller must not wait again for a run that has met its own timeout.
   */
  static final int STILL_OPEN = 75;

  /** Returns {@link #STILL_OPEN}, or else the first exit code that is not 0. */
  int run(List<RunRecord> runs, Arguments arguments) throws IOException {
    long limitNanos = TimeUnit.NANOSECONDS.convert(limit(arguments.value(RunOption.WAIT_TIMEOUT)));
    long began = System.nanoTime();
    if (runs.size() > 1) {
      // The later runs need attention meanwhile, as do those that wait for --after.
      new BackgroundCollector(terminal, peer).ensure();
    }
    int first = Command.DONE;
    boolean isOpen = false;
    for (RunRecord run : runs) {
      Optional<Integer> code = await(run, limitNanos - (System.nanoTime() - began));
      isOpen |= code.isEmpty();
      first = first == Command.DONE ? code.orElse(Command.DONE) : first;
    }
    return isOpen ? STILL_OPEN : first;
  }

  static Duration limit(Optional<String> option) throws UsageException {
    if (option.isEmpty()) {
      return ChronoUnit.FOREVER.getDuration();
    }
    String text = option.get();
    if (!text.matches("0|[0-9]{1,9}[smhd]")) {
      throw new UsageException("--timeout needs a time with its unit: 90s, 5m, 2h or 3d");
    }
    return text.equals("0")
        ? Duration.ZERO
        : Duration.parse((text.endsWith("d") ? "P" : "PT") + text);
  }

  /** Returns the exit code; empty if the time has passed first. */
  private Optional<Integer> await(RunRecord run, long nanos) throws IOException {
    Optional<Integer> followed = Optional.empty();
    if (nanos > 0 && !run.load().isClosed()) {
      try (var _ = new BackgroundCollector(terminal, peer).standBy(run)) {
        followed = follow(run, nanos);
      }
    }
    // The other thread may still be changing its record.
    RunRecord now = new Runs(terminal).find(Integer.toString(run.number));
    new RunJson(terminal, peer).print(now);
    if (now.isClosed()) {
      if (followed.isEmpty()) {
        new StatusLine(terminal).say(now.report);
      }
      terminal.say(verdict(now));
      return Optional.of(now.exitCode);
    } else if (followed.isEmpty()) {
      new BackgroundCollector(terminal, peer).ensure();
      terminal.say(Detachment.advice(now));
    }
    return followed;
  }

  private Optional<Integer> follow(RunRecord run, long nanos) throws IOException {
    StatusLine status = new StatusLine(terminal);
    FutureTask<Integer> task =
        new FutureTask<>(
            new RunFollower(terminal, peer, run, RunFollower.Role.SILENT, status)::follow);
    Thread.ofPlatform().daemon().name("wait").start(task);
    try (var _ = new Detachment(terminal, peer, run)) {
      return Optional.of(task.get(nanos, TimeUnit.NANOSECONDS));
    } catch (TimeoutException late) {
      status.clear();
      return Optional.empty();
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The command was interrupted.");
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof IOException cause) {
        throw cause;
      }
      throw new IllegalStateException(failed);
    }
  }

  private static String verdict(RunRecord run) {
    if (run.exitCode == Command.DONE) {
      return run + " has succeeded";
    }
    return "%s has ended with exit code %d%s"
        .formatted(
            run, run.exitCode, run.hasBegun ? ". Its output: grapevine logs " + run.number : "");
  }
}
