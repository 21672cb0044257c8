package io.grapevine.run.supervisor;

import io.grapevine.files.FileNames;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The shell script that carries the arguments, environment variables and umask of a command into
 * its sandbox, byte for byte.
 *
 * <p>The script travels in environment variables. Bubblewrap refuses more than 9000 arguments, and
 * the command line of the supervisor would show them to each user of the machine. Linux limits one
 * variable to 128 KiB, so a long script is split.
 *
 * <p>All texts have the form of {@link FileNames#toBytes}, in which a lone surrogate stands for a
 * byte that is not UTF-8.
 */
public final class CommandScript {
  /** The longest argument or variable that Linux takes ({@code MAX_ARG_STRLEN} without the NUL). */
  private static final int WORD_BYTES_MAX = (128 << 10) - 1;

  /** The usual {@code ARG_MAX} of 2 MiB, less some room for the options of the sandbox. */
  private static final int TOTAL_BYTES_MAX = 2_000_000;

  /** Linux also counts the NUL after each word, and the pointer to it. */
  private static final int BYTES_PER_WORD = 9;

  private static final int PART_BYTES = 100_000;

  /** The shell's own message would name a line of this script, as in "11: exec: x: not found". */
  private static final String REQUIRE_PROGRAM =
      """
      ;case $1 in */*) [ ! -e "$1" ] || { [ -f "$1" ] && [ -x "$1" ]; } || \
      { printf 'grapevine: %s: Permission denied\\n' "$1" >&2; exit 126; } ;; esac; \
      command -v -- "$1" >/dev/null || { printf 'grapevine: %s: not found\\n' "$1" >&2; exit 127; }\
      """;

  private final List<String> command;
  private final Map<String, String> variables;
  private final String text;

  /**
   * Writes a script that sets the positional parameters to the command.
   *
   * @param variables their names must be those of shell variables
   * @param umask in octal digits; empty to keep that of the peer
   */
  public CommandScript(
      List<String> command, Map<String, String> variables, Optional<String> umask) {
    this.command = command;
    this.variables = variables;
    StringBuilder script = new StringBuilder("set --");
    command.forEach(word -> script.append(" '").append(escape(word)).append('\''));
    umask.ifPresent(mask -> script.append(";umask '").append(escape(mask)).append('\''));
    variables.forEach(
        (name, value) -> script.append(";export " + name + "='" + escape(value) + "'"));
    text = script.append(REQUIRE_PROGRAM).toString();
  }

  /**
   * Tells why a worker could not start a command. The requester asks before it sends any file, and
   * the worker asks again.
   *
   * @param inContainer whether a container engine starts it, which takes only UTF-8
   * @return sentences with the remedy, which quote nothing of the command; empty if it can start
   */
  public static Optional<String> objection(
      List<String> command, Map<String, String> variables, boolean inContainer) {
    Stream<String> assignments = variables.entrySet().stream().map(Object::toString);
    long total = 0;
    for (String word : Stream.concat(command.stream(), assignments).toList()) {
      if (FileNames.length(word) > WORD_BYTES_MAX) {
        return Optional.of(
            "An argument or variable has 128 KiB or more, which Linux does not allow."
                + " Put it into a file.");
      }
      if (inContainer && word.codePoints().anyMatch(CommandScript::isSurrogate)) {
        return Optional.of(
            "A container takes only arguments and variables in UTF-8. Put the value into a file.");
      }
      total += FileNames.length(escape(word)) + BYTES_PER_WORD;
    }
    if (total > TOTAL_BYTES_MAX) {
      return Optional.of(
          "The arguments and variables take more than 2 MB. Pass fewer at a time, as in:"
              + " sh -c 'find data -type f -exec wc {} +'");
    }
    return inContainer && variables.values().stream().anyMatch(value -> value.contains("\n"))
        ? Optional.of("A container takes no variable with several lines. Put it into a file.")
        : Optional.empty();
  }

  private static boolean isSurrogate(int codePoint) {
    return Character.getType(codePoint) == Character.SURROGATE;
  }

  /** Escapes a word for single quotes. */
  private static String escape(String word) {
    return word.replace("'", "'\\''");
  }

  /** A word as the shell reads it back unchanged. */
  static String quote(String word) {
    return "'" + escape(word) + "'";
  }

  /** The program and its arguments, for a system that has no shell. */
  List<String> command() {
    return command;
  }

  /** The variables that the script exports. */
  Map<String, String> variables() {
    return variables;
  }

  /** The script itself, for a shell that is in the sandbox already. */
  String text() {
    return text;
  }

  /** The environment variables that hold the script. */
  Map<String, String> parts() {
    Map<String, String> parts = new LinkedHashMap<>();
    byte[] bytes = FileNames.toBytes(text);
    for (int from = 0; from < bytes.length; from += PART_BYTES) {
      byte[] part = Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + PART_BYTES));
      parts.put("GRAPEVINE_SCRIPT_" + parts.size(), FileNames.fromBytes(part));
    }
    return parts;
  }

  /** The shell code that removes the {@link #parts} from the environment and runs them. */
  String loader() {
    Set<String> names = parts().keySet();
    return "eval \"unset OLDPWD %s; $%s\""
        .formatted(String.join(" ", names), String.join("$", names));
  }
}
