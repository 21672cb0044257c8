package io.grapevine.run.command;

import io.grapevine.cli.client.Terminal;
import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Finds out whether the caller sends output and errors to one place, as with {@code 2>&1}. The
 * command then gets one pipe for both at the worker, which is the only way to an exact order.
 */
final class SharedOutput {
  private SharedOutput() {}

  /** Only the terminal of this process has file descriptors. */
  static boolean isUsedBy(Terminal terminal) {
    return !OperatingSystem.WINDOWS.isCurrent()
        && terminal.in().equals(System.in)
        && isSame(Path.of("/dev/fd/1"), Path.of("/dev/fd/2"));
  }

  /** What goes to /dev/null is read from the log later, where the two should stay apart. */
  private static boolean isSame(Path out, Path errors) {
    try {
      return Files.isSameFile(out, errors) && !Files.isSameFile(out, Path.of("/dev/null"));
    } catch (IOException unknown) {
      return false;
    }
  }
}
