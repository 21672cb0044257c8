package io.grapevine.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.os.TaskEnvironment;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.ExitCode;
import sun.misc.Signal;
import tools.jackson.databind.json.JsonMapper;

/**
 * Starts the Python process that serves the tasks of some modules as HTTP endpoints. The two
 * processes end together: Python ends when its stdin closes, which also happens after a {@code kill
 * -9}, and this process exits when Python does.
 */
final class PythonSupervisor {
  /** The line that Python prints once it has imported the modules. */
  record Endpoints(int port, String secret, List<Task> tasks) {}

  /**
   * A task. Its concurrency is 0 if it uses the shared slots, and its path is that of its slots.
   */
  record Task(String name, String path, String description, String schema, int concurrency) {}

  private PythonSupervisor() {}

  /** Waits for the import, however long a model takes to load. */
  static Endpoints start(Terminal terminal, List<String> arguments) throws IOException {
    for (String argument : arguments) {
      if (argument.endsWith(".py") && !Files.isRegularFile(terminal.folder().resolve(argument))) {
        throw new IOException(
            "There is no file %s.".formatted(terminal.folder().resolve(argument)));
      }
    }
    String python = terminal.variable("GRAPEVINE_PYTHON").orElse("python3");
    List<String> words = new ArrayList<>(List.of(python, "-m", "grapevine._supervisor"));
    words.addAll(arguments);
    Process process =
        TaskEnvironment.withoutSettings(new ProcessBuilder(words))
            .directory(terminal.folder().toAbsolutePath().toFile())
            .redirectError(Redirect.INHERIT)
            .start();
    Signal.handle(new Signal("HUP"), _ -> reload(process));
    String line = process.inputReader(UTF_8).readLine();
    if (line == null) {
      throw new IOException(
          "The tasks did not start with %s, which needs the package grapevine-client and all that they import. GRAPEVINE_PYTHON can name another Python."
              .formatted(python));
    }
    var _ =
        process
            .onExit()
            .thenRun(
                () -> {
                  terminal.note("The Python tasks have ended, so this worker stops.");
                  System.exit(ExitCode.SOFTWARE);
                });
    return JsonMapper.shared().readValue(line, Endpoints.class);
  }

  private static void reload(Process process) {
    try {
      process.getOutputStream().write('\n');
      process.getOutputStream().flush();
    } catch (IOException _) {
      // Python has ended, and this process is about to follow.
    }
  }
}
