package io.grapevine.run.command;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.os.DetachedProcess;
import io.grapevine.os.OperatingSystem;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Brings back the files of runs that no terminal watches. One process in the background does it for
 * all runs at a peer, and ends with the last one. After a restart of the machine, the start of the
 * peer or the next command brings it back.
 *
 * <p>A command that follows its run needs no such process, unless it is killed. So a shell {@link
 * #standBy stands by}, which costs far less than a second Java. Windows has no such shell, and ends
 * a command with its window. There the process starts once a run has lasted some seconds.
 */
final class BackgroundCollector {
  /** The first argument of that process. */
  static final String WORD = "--collect";

  private static final long PAUSE_MILLIS = 1000;

  /** Rounds without an answer, after which the peer is off for longer. */
  private static final int SILENT_ROUNDS_MAX = 600;

  /** Failed tries, in about half an hour, after which a run that is over is left to fetch. */
  private static final int FAILURES_MAX = 35;

  /**
   * Becomes the process when its input ends without a line. Its arguments are the log and the
   * command. It gets a session of its own where it can, to survive a signal to the process group.
   */
  private static final String STAND_BY =
      """
      trap '' HUP INT TSTP
      set -- sh -c 'read -r line || exec "$@" 2>"$0"' "$@"
      if command -v setsid; then exec setsid "$@"; else exec "$@"; fi
      """;

  private static final boolean HAS_SHELL = !OperatingSystem.WINDOWS.isCurrent();

  /** Without a shell, a run that lasts longer gets the process. */
  private static final long UNATTENDED_SECONDS = 3;

  private final Terminal terminal;
  private final PeerClient peer;
  private final Runs runs;

  BackgroundCollector(Terminal terminal, PeerClient peer) {
    this.terminal = terminal;
    this.peer = peer;
    runs = new Runs(terminal);
  }

  /** Starts the process if there are open runs, unless it runs. */
  void ensure() throws IOException {
    if (runs.open(peer).isEmpty()) {
      return;
    }
    try (Closeable free = tryLock()) {
      if (free == null) {
        return;
      }
    }
    if (HAS_SHELL) {
      launch().getOutputStream().close();
    } else {
      DetachedProcess.start(command(), terminal.state());
    }
  }

  /**
   * Lets the process start if this command dies. Closing the result ends that, and starts the
   * process if the run is still open.
   */
  Closeable standBy(RunRecord run) throws IOException {
    if (!HAS_SHELL) {
      return startLater(run);
    }
    OutputStream shell = launch().getOutputStream();
    return () -> {
      try (shell) {
        if (!run.isClosed()) {
          ensure();
        }
        shell.write('\n');
      } catch (IOException failed) {
        // The shell has ended, or it takes over now. Either way the command has done its work.
      }
    };
  }

  private Closeable startLater(RunRecord run) {
    CountDownLatch over = new CountDownLatch(1);
    Runnable watch =
        () -> {
          try {
            while (!over.await(UNATTENDED_SECONDS, TimeUnit.SECONDS)) {
              if (runs.open(peer).stream().anyMatch(open -> open.number == run.number)) {
                ensure();
                return;
              }
            }
          } catch (IOException | InterruptedException failed) {
            // The next command starts the process if this one dies.
          }
        };
    Thread.ofPlatform().daemon().name("collector-standby").start(watch);
    return () -> {
      over.countDown();
      if (!run.isClosed()) {
        ensure();
      }
    };
  }

  private List<String> command() {
    List<String> command = new ArrayList<>(Installer.command());
    command.addAll(List.of(WORD, "--grapevine.access.key-file=" + peer.location()));
    return command;
  }

  private Process launch() throws IOException {
    Path log = terminal.state().resolve("collector.log");
    List<String> command =
        new ArrayList<>(List.of("/bin/sh", "-c", STAND_BY, "sh", log.toString()));
    command.addAll(command());
    ProcessBuilder process = new ProcessBuilder(command);
    process.environment().clear();
    process.environment().putAll(terminal.environment());
    return process.redirectOutput(Redirect.DISCARD).redirectError(Redirect.DISCARD).start();
  }

  private @Nullable Closeable tryLock() throws IOException {
    return RunRecord.tryLock(
        terminal.state().resolve("collector-%08x.lock".formatted(peer.location().hashCode())));
  }

  /** Works until no run is open. */
  void run() throws IOException {
    // A run that came while the lock was still held has started no other process.
    while (!runs.open(peer).isEmpty()) {
      try (Closeable lock = tryLock()) {
        if (lock == null || !collectAll()) {
          return;
        }
      }
    }
  }

  /** Returns false if the peer stays off. */
  private boolean collectAll() throws IOException {
    Map<Integer, RunWatch> watches = new HashMap<>();
    StatusLine status = new StatusLine(terminal);
    int silentRounds = 0;
    for (List<RunRecord> open = runs.open(peer); !open.isEmpty(); open = runs.open(peer)) {
      silentRounds++;
      dropClosed(watches, open);
      for (RunRecord run : open) {
        RunWatch watch =
            watches.computeIfAbsent(run.number, _ -> new RunWatch(terminal, peer, run, status));
        try {
          RunAttachment attachment = watch.attach();
          watch.look();
          silentRounds = 0;
          if (watch.failures() >= FAILURES_MAX) {
            attachment.stop();
            watches.remove(run.number);
            run.setAside();
          }
        } catch (PeerException lost) {
          silentRounds = lost.status() == PeerException.NO_ANSWER ? silentRounds : 0;
        }
      }
      if (silentRounds > SILENT_ROUNDS_MAX) {
        break;
      }
      RunFollower.pause(PAUSE_MILLIS);
    }
    dropClosed(watches, List.of());
    return silentRounds <= SILENT_ROUNDS_MAX;
  }

  /** Another process may have closed a run, whose ports this one still has. */
  private static void dropClosed(Map<Integer, RunWatch> watches, List<RunRecord> open)
      throws IOException {
    Set<Integer> closed = new HashSet<>(watches.keySet());
    open.forEach(run -> closed.remove(run.number));
    for (Integer number : closed) {
      Objects.requireNonNull(watches.remove(number)).attach().close();
    }
  }
}
