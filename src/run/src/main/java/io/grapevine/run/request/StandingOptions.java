package io.grapevine.run.request;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.files.FileNames;
import io.grapevine.os.BaseDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The options in {@code ~/.config/grapevine/run-options}, which apply to each run but those with
 * {@code --fresh}. Each line has one option and its value, such as {@code --with ~/.npmrc}. There
 * is no quoting, and a line that begins with # is a comment.
 */
public final class StandingOptions {
  private StandingOptions() {}

  /** The folder of that file. No run may write to it, or a project could choose what is sent. */
  public static Path folder(Terminal terminal) {
    return BaseDirectory.CONFIG
        .of(terminal.home(), terminal.environment()::get)
        .resolve("grapevine");
  }

  /**
   * Puts the user's standing options in front of the others, so that the later ones prevail.
   *
   * @param run the arguments of {@code grapevine run}
   * @throws UsageException if a line is no option of that command
   */
  public static Arguments addTo(Arguments run, Terminal terminal) throws IOException {
    Path file = folder(terminal).resolve("run-options");
    if (run.has(RunOption.FRESH) || !Files.exists(file)) {
      return run;
    }
    String command = run.command().word();
    List<String> standing = new ArrayList<>();
    for (String line : new String(Files.readAllBytes(file), UTF_8).lines().toList()) {
      if (line.isBlank() || line.strip().startsWith("#")) {
        continue;
      }
      String[] words = line.strip().replaceFirst("^(--[\\w-]+)=", "$1 ").split("\\s+", 2);
      if (words.length == 2 && words[1].startsWith("~/")) {
        words[1] = terminal.home() + words[1].substring(1);
      }
      if (!isOption(command, words)) {
        throw new UsageException(
            "%s has the line \"%s\". Write one option of run in each line, such as: --with ~/.npmrc"
                .formatted(file, FileNames.printable(line)));
      }
      standing.addAll(List.of(words));
    }
    List<String> words = new ArrayList<>(run.words());
    words.addAll(words.indexOf(command) + 1, standing);
    return Arguments.parse(words);
  }

  private static boolean isOption(String command, String[] line) {
    List<String> words = new ArrayList<>(List.of(line));
    words.addFirst(command);
    words.addAll(List.of("--", "true"));
    try {
      return Arguments.parse(words).operands().equals(List.of("true"));
    } catch (UsageException wrong) {
      return false;
    }
  }
}
