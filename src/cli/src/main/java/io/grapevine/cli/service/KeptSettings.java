package io.grapevine.cli.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.UsageException;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.libp2p.identity.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The settings that were given to {@code start} and {@code join}, in the file {@code
 * data/settings}. They may contain keys, so only the user can read the file, and they never appear
 * among the arguments of the service.
 *
 * @param lines each an option such as {@code --server.port=9090}, or an environment variable such
 *     as {@code SERVER_PORT=9090}
 */
record KeptSettings(List<String> lines) {
  private static final String HEADER =
      "# Settings of the peer, one on each line. To apply a change: grapevine stop; grapevine"
          + " start";

  /** {@code GRAPEVINE_URL} and {@code GRAPEVINE_KEY} are for commands, and are no settings. */
  private static final Pattern OWN = Pattern.compile("GRAPEVINE_(?!(URL|KEY)$)\\w+|SERVER_PORT");

  private static final Pattern OF_SPRING =
      Pattern.compile("(SERVER|SPRING|LOGGING|MANAGEMENT)_\\w+");

  /** Whether an environment variable is meant for Grapevine, and is therefore kept. */
  static boolean isOwn(String variable) {
    return OWN.matcher(variable).matches();
  }

  /** Whether Spring would read a variable that the shell may have for another application. */
  static boolean isForeign(String variable) {
    return OF_SPRING.matcher(variable).matches() && !isOwn(variable);
  }

  static Path file(Path folder) {
    return folder.resolve("data").resolve("settings");
  }

  /** Reads the file of the peer in this folder; there are no settings without one. */
  static KeptSettings read(Path folder) throws IOException {
    Path file = file(folder);
    if (!Files.exists(file)) {
      return new KeptSettings(List.of());
    }
    // Settings can name programs to run.
    PrivateFiles.createDirectoryOf(file);
    return new KeptSettings(
        Files.readAllLines(file).stream()
            .filter(line -> !line.isBlank() && !line.startsWith("#"))
            .toList());
  }

  void write(Path folder) throws IOException {
    StringBuilder text = new StringBuilder(HEADER).append('\n');
    lines.forEach(line -> text.append(line).append('\n'));
    SecretFile.replace(file(folder), text.toString().getBytes(UTF_8));
  }

  /** These settings and the given ones, which replace those of the same name. */
  KeptSettings with(List<String> options, Map<String, String> environment) throws UsageException {
    List<String> given = new ArrayList<>(options);
    new TreeMap<>(environment)
        .forEach(
            (name, value) -> {
              if (isOwn(name)) {
                given.add(name + "=" + value);
              }
            });
    for (String line : given) {
      if (line.contains("\n") || line.contains("\r")) {
        throw new UsageException(
            "%s has a line break, and cannot be kept. Put it into a file: --spring.config.import=FILE"
                .formatted(nameOf(line)));
      }
    }
    List<String> names = given.stream().map(KeptSettings::nameOf).toList();
    List<String> merged = new ArrayList<>(lines);
    merged.removeIf(line -> names.contains(nameOf(line)));
    merged.addAll(given);
    return new KeptSettings(merged);
  }

  /** Whether both have the same settings, in any order. */
  boolean isSameAs(KeptSettings other) {
    return lines.stream().sorted().toList().equals(other.lines.stream().sorted().toList());
  }

  List<String> options() {
    return lines.stream().filter(line -> line.startsWith("--")).toList();
  }

  Map<String, String> variables() {
    Map<String, String> variables = new TreeMap<>();
    for (String line : lines) {
      if (line.matches("\\w+=.*")) {
        variables.put(nameOf(line), line.substring(line.indexOf('=') + 1));
      }
    }
    return variables;
  }

  private static String nameOf(String line) {
    return line.split("=", 2)[0];
  }
}
