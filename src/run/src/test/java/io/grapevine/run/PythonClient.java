package io.grapevine.run;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Starts the thin client as the installed script does. */
public final class PythonClient {
  private static final String MAIN =
      """
      import os, signal, sys
      sys.path.append(sys.argv[1])
      import _client
      code = _client.main(sys.argv[3 + int(sys.argv[2]):], "")
      if code == _client.IN_JAVA:
          signal.signal(signal.SIGPIPE, signal.SIG_DFL)
          os.execvpe(sys.argv[3], sys.argv[3:], _client.user_environment())
      os._exit(code)
      """;

  private PythonClient() {}

  /**
   * Returns a command, to which the caller adds the arguments.
   *
   * @param java gets the arguments if the client leaves them to the Java program
   */
  public static List<String> orElse(List<String> java) throws IOException {
    Path modules =
        Files.createDirectories(Path.of("target", "thin-client-" + ProcessHandle.current().pid()))
            .toAbsolutePath();
    if (Files.notExists(modules.resolve("_client.py"))) {
      try (InputStream module =
          Objects.requireNonNull(
              PythonClient.class.getResourceAsStream("/python/grapevine/_client.py"))) {
        Files.copy(module, modules.resolve("_client.py"));
      }
    }
    List<String> command =
        new ArrayList<>(
            List.of("python3", "-I", "-S", "-c", MAIN, modules.toString(), "" + java.size()));
    command.addAll(java);
    return command;
  }
}
