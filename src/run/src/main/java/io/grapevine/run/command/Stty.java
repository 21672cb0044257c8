package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.launcher.Signals;
import io.grapevine.run.terminal.WindowSize;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A terminal of Unix, which POSIX {@code stty} reads and sets.
 *
 * <p>The five short processes for a raw terminal cost the JVM less than a tenth of the processor
 * time that JLine 4.6 with its FFM provider takes, and the command has to start in 0.3 seconds.
 */
final class Stty implements LocalTerminal {
  static final Stty INSTANCE = new Stty();

  /** Its exit status has the bits of the streams that are terminals. */
  private static final String TEST =
      "n=0; for fd in 0 1 2; do test -t $fd && n=$((n + (1 << fd))); done; exit $n";

  private Stty() {}

  /** Asks once, and only when the answer is needed. */
  private static final class Streams {
    static final int TERMINALS = find();

    private static int find() {
      try {
        // Pipes, files and /dev/null need no further process.
        if (!isDevice("/dev/fd/0") || INSTANCE.isInputNull()) {
          return 0;
        }
        Process test = new ProcessBuilder("/bin/sh", "-c", TEST).inheritIO().start();
        return test.onExit().join().exitValue();
      } catch (IOException | UnsupportedOperationException | IllegalArgumentException noUnix) {
        return 0;
      }
    }

    private static boolean isDevice(String path) throws IOException {
      return ((int) Files.getAttribute(Path.of(path), "unix:mode") & 0170000) == 0020000;
    }
  }

  @Override
  public int streams() {
    return Streams.TERMINALS;
  }

  @Override
  public boolean isInputNull() {
    try {
      return Files.isSameFile(Path.of("/dev/fd/0"), Path.of("/dev/null"));
    } catch (IOException noUnix) {
      return false;
    }
  }

  @Override
  public Closeable onResize(Runnable action) {
    return Signals.handle("WINCH", action);
  }

  @Override
  public Optional<WindowSize> size() {
    return run("stty", "size")
        .flatMap(size -> WindowSize.parse(size.replaceFirst("(\\d+) (\\d+)", "$2x$1")));
  }

  @Override
  public boolean isInForeground() {
    String[] groups;
    try {
      String stat = Files.readString(Path.of("/proc/self/stat"));
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      groups = new String[] {fields[2], fields[5]};
    } catch (IOException notLinux) {
      String self = Long.toString(ProcessHandle.current().pid());
      groups = run("ps", "-o", "pgid=", "-o", "tpgid=", "-p", self).orElse("").split(" +", -1);
    }
    // There is no job control on a terminal that does not control this process.
    return groups.length < 2 || groups[0].equals(groups[1]) || groups[1].matches("-1|0");
  }

  @Override
  public void suspend() {
    Optional<String> _ = run("/bin/sh", "-c", "trap '' TSTP; kill -TSTP 0");
  }

  @Override
  public String settings() throws IOException {
    return run("stty", "-g").orElseThrow(Stty::gone);
  }

  /** From now on a read returns after a tenth of a second without a key. */
  @Override
  public void makeRaw() throws IOException {
    String _ =
        run("stty", "raw", "-echo", "-iexten", "min", "0", "time", "1").orElseThrow(Stty::gone);
  }

  @Override
  public void restore(String settings) {
    Optional<String> _ = run("stty", settings);
  }

  @Override
  public int read(InputStream stdin, byte[] keys) throws IOException {
    return stdin.read(keys);
  }

  private static IOException gone() {
    return new IOException("The terminal is gone.");
  }

  private static Optional<String> run(String... command) {
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectInput(Redirect.INHERIT)
              .redirectError(Redirect.DISCARD)
              .start();
      try (InputStream output = process.getInputStream()) {
        String text = new String(output.readAllBytes(), UTF_8).strip();
        return process.onExit().join().exitValue() == 0 ? Optional.of(text) : Optional.empty();
      }
    } catch (IOException missing) {
      return Optional.empty();
    }
  }
}
