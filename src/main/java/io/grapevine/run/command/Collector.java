package io.grapevine.run.command;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.launcher.Installer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Brings back the files of runs that no terminal watches. One process in the background does it for
 * all runs at a peer, and ends with the last one. After a restart of the machine, the start of the
 * peer or the next command brings it back.
 */
final class Collector {
  /** The first argument of that process. */
  static final String WORD = "--collect";

  private static final long PAUSE_MILLIS = 1000;

  /** Rounds without an answer, after which the peer is off for longer. */
  private static final int SILENT_ROUNDS_MAX = 600;

  private final Terminal terminal;
  private final PeerClient peer;
  private final Runs runs;

  Collector(Terminal terminal, PeerClient peer) {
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
    ProcessBuilder process =
        new ProcessBuilder(
            Installer.java(),
            "-XX:+UseSerialGC",
            "-Xms8m",
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            Installer.jar().map(Path::toString).orElse(System.getProperty("java.class.path")),
            "io.grapevine.GrapevineApplication",
            WORD,
            "--grapevine.access.key-file=" + peer.location());
    process.environment().clear();
    process.environment().putAll(terminal.environment());
    process
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .redirectError(terminal.state().resolve("collector.log").toFile())
        .start();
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
      for (RunRecord run : open) {
        try {
          watches
              .computeIfAbsent(run.number, _ -> new RunWatch(terminal, peer, run, status))
              .look();
          silentRounds = 0;
        } catch (PeerException lost) {
          silentRounds = lost.status() == PeerException.NO_ANSWER ? silentRounds : 0;
        }
      }
      if (silentRounds > SILENT_ROUNDS_MAX) {
        return false;
      }
      RunFollower.pause(PAUSE_MILLIS);
    }
    return true;
  }
}
