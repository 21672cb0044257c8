package io.grapevine.run.git;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Runs shell scripts as a user whose home is a given directory. */
public record Shell(Path home) {
  private static final String CONFIG =
      """
      [user]
      name = Ada Lovelace
      email = ada@example.org
      [init]
      defaultBranch = main
      [protocol "file"]
      allow = always
      """;

  public static Shell withGitConfig(Path home) throws IOException {
    Files.writeString(Files.createDirectories(home).resolve(".gitconfig"), CONFIG);
    return new Shell(home);
  }

  public Map<String, String> environment() {
    return new HashMap<>(
        Map.of("HOME", home.toString(), "PATH", System.getenv("PATH"), "GIT_CONFIG_NOSYSTEM", "1"));
  }

  /** The output and the errors of a script that must succeed. */
  public String run(Path directory, String script) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("sh", "-ec", script)
            .directory(Files.createDirectories(directory).toFile())
            .redirectErrorStream(true);
    builder.environment().clear();
    builder.environment().putAll(environment());
    Process process = builder.start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s%n%s", script, output).isZero();
    return output;
  }
}
