package io.grapevine.run.request;

import io.grapevine.cli.client.CommandException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/** Explains a command whose first word is no program, if that word shows the likely mistake. */
public final class MissingProgram {
  private static final Set<String> SHELL_WORDS =
      Set.of(
          "source", ".", "cd", "export", "set", "unset", "eval", "exec", "exit", "for", "if",
          "while");

  private MissingProgram() {}

  /** The first word cannot be a program on any machine. As in a shell, the exit code is 127. */
  public static final class NotAProgramException extends CommandException {
    private static final long serialVersionUID = 1L;

    NotAProgramException(String message) {
      super(message);
    }
  }

  /** Refuses the syntax of a shell. A path passes, since the name of a file may have spaces. */
  static void requireNoShellSyntax(String word) throws NotAProgramException {
    Optional<String> advice = adviceOnShellSyntax(word);
    if (advice.isPresent() && !word.matches("(?s)[^\\s=;|&]*/.*")) {
      throw new NotAProgramException(advice.get());
    }
  }

  /** What to write instead of a first word that only a shell would understand. */
  public static Optional<String> adviceOnShellSyntax(String word) {
    String lead = "A run starts one program, without a shell. ";
    if (SHELL_WORDS.contains(word)) {
      return Optional.of(
          lead + "To use the shell's %s, write: grapevine run -- bash -c '%<s …'".formatted(word));
    } else if (word.matches("(?s).*[\\s;|&].*")) {
      return Optional.of(lead + "For a whole command line, write: grapevine run -- sh -c '…'");
    } else if (word.matches("[A-Za-z_]\\w*=.*")) {
      return Optional.of(
          lead
              + "To set a variable, write: grapevine run --env %s=… -- COMMAND"
                  .formatted(word.substring(0, word.indexOf('='))));
    }
    return Optional.empty();
  }

  /**
   * What to write instead of a name that no machine has.
   *
   * @param folder where the run was started
   */
  public static Optional<String> adviceOnName(String program, Path folder) {
    if (program.matches("[\\w.+-]+") && Files.isRegularFile(folder.resolve(program))) {
      return Optional.of("For the file in this folder, write ./" + program);
    } else if (program.equals("python")) {
      return Optional.of("Linux and macOS call it python3, and uv run python works everywhere");
    }
    return Optional.empty();
  }
}
