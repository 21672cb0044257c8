package io.grapevine.run.awake;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the machine from sleeping when it is idle, through a program that holds a lock while a
 * command runs. That command is {@code cat} on a pipe from this process: its echo proves that the
 * lock was granted, and it ends when the pipe closes. So the system releases the lock when this
 * process ends, however it ends.
 */
class WakeLock {
  private static final int ANSWER_SECONDS = 10;
  private static final int REASON_BYTES_MAX = 200;
  private static final int PROBE = 0;

  private final List<String> words;

  WakeLock(List<String> words) {
    this.words = words;
  }

  /** The mechanisms that this operating system offers, in order of preference. */
  static List<WakeLock> ofThisSystem() {
    return switch (OperatingSystem.CURRENT) {
      case WINDOWS -> List.of();
      case MACOS -> List.of(new WakeLock(List.of("/usr/bin/caffeinate", "-i")));
      // Desktops ignore an "idle" lock, but polkit refuses a "sleep" lock outside of a session.
      case LINUX, OTHER -> List.of(systemd("sleep:idle"), systemd("idle"));
    };
  }

  private static WakeLock systemd(String what) {
    return new WakeLock(
        List.of("systemd-inhibit", "--what=" + what, "--who=Grapevine", "--why=It runs jobs"));
  }

  /** What the lock is called in a finding of the doctor. */
  String name() {
    return String.join(" ", words.subList(0, 2));
  }

  /**
   * Acquires the lock, within some seconds.
   *
   * @return releases it
   * @throws IOException with the reason, if the system lacks the program or refuses the lock
   */
  Runnable acquire() throws IOException {
    List<String> command = new ArrayList<>(words);
    command.add("cat");
    Process process;
    try {
      process = new ProcessBuilder(command).redirectErrorStream(true).start();
    } catch (IOException missing) {
      throw new IOException("it is not installed", missing);
    }
    CompletableFuture<Boolean> isGranted = new CompletableFuture<>();
    var _ =
        isGranted
            .completeOnTimeout(false, ANSWER_SECONDS, TimeUnit.SECONDS)
            .thenAccept(granted -> endUnless(granted, process));
    try {
      awaitEcho(process);
      isGranted.complete(true);
      return process::destroy;
    } finally {
      isGranted.complete(false);
    }
  }

  private static void endUnless(boolean isGranted, Process process) {
    if (!isGranted) {
      process.destroyForcibly();
    }
  }

  private static void awaitEcho(Process process) throws IOException {
    try {
      process.getOutputStream().write(PROBE);
      process.getOutputStream().flush();
    } catch (IOException ended) {
      // The program has already exited, and its output, which is read below, says why.
    }
    InputStream output = process.getInputStream();
    byte[] said = new byte[REASON_BYTES_MAX];
    int length = 0;
    for (int next = output.read(); next != PROBE; next = output.read()) {
      if (next < 0) {
        String reason = new String(said, 0, length, UTF_8).strip();
        throw new IOException(reason.lines().findFirst().orElse("it does not answer"));
      } else if (length < said.length) {
        said[length++] = (byte) next;
      }
    }
  }
}
