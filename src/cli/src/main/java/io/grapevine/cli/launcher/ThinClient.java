package io.grapevine.cli.launcher;

import io.grapevine.cli.client.Terminal;
import io.grapevine.os.OperatingSystem;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/**
 * A Python module that carries out some commands without the start of a JVM.
 *
 * @param commands the words for which the installed script prefers it
 * @param resource has the module, whose function {@code main_of_script} the script calls
 */
public record ThinClient(List<String> commands, String resource) {
  /**
   * Prints the interpreter itself, since the shims of pyenv and the like take a tenth of a second.
   */
  private static final String PROBE =
      "import os, sys; sys.path[:0] = sys.argv[1:]; import _client; sys.version_info < (3, 9) or"
          + " print(os.path.realpath(sys.executable))";

  /**
   * Writes the module into a folder.
   *
   * @return the first Python on the user's PATH that can run it; empty if there is none
   */
  String install(Path folder, Terminal terminal) throws IOException {
    try (InputStream module =
        Objects.requireNonNull(ThinClient.class.getResourceAsStream(resource))) {
      ProgramFiles.write(folder.resolve("_client.py"), module.readAllBytes());
    }
    for (String entry : terminal.variable("PATH").orElse("").split(File.pathSeparator, -1)) {
      Path python = Path.of(entry, "python3");
      // Without the developer tools, that of macOS only opens a dialog.
      boolean isStub = OperatingSystem.MACOS.isCurrent() && entry.equals("/usr/bin");
      if (python.isAbsolute() && Files.isExecutable(python) && !isStub) {
        Process probe =
            new ProcessBuilder(python.toString(), "-I", "-S", "-c", PROBE, folder.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (BufferedReader answer = probe.inputReader()) {
          String found = answer.readLine();
          if (found != null) {
            return found;
          }
        }
      }
    }
    return "";
  }
}
