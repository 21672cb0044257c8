package io.grapevine.cli.service;

import io.grapevine.cli.client.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a {@link ServiceManager} starts.
 *
 * @param name of the service: {@code grapevine}, with a suffix for a peer in another folder than
 *     the usual one
 * @param folder the working directory of the peer; absolute
 * @param program the words that run the command {@code grapevine}
 * @param variables the environment variables that a service would lack otherwise
 */
record Launch(String name, Path folder, List<String> program, Map<String, String> variables) {
  /**
   * The variables that decide where the peer finds programs, files and devices. All others stay
   * behind: they belong to one login, or are secrets that must not be written to a file.
   */
  private static final Pattern INHERITED =
      Pattern.compile(
          "HOME|LANG|LC_[A-Z]+|TZ|XDG_(DATA|STATE|CACHE|CONFIG)_HOME|JAVA_HOME|JAVA_TOOL_OPTIONS"
              + "|JDK_JAVA_OPTIONS|CUDA_VISIBLE_DEVICES|DOCKER_HOST");

  /** WSL has {@code nvidia-smi} here, and adds the directory to the PATH of shells only. */
  private static final String WSL_PROGRAMS = "/usr/lib/wsl/lib";

  static Launch of(Terminal terminal, Path folder, List<String> program, KeptSettings settings) {
    SortedMap<String, String> variables = new TreeMap<>(terminal.environment());
    variables.keySet().removeIf(INHERITED.asMatchPredicate().negate());
    String path = terminal.variable("PATH").orElse("/usr/local/bin:/usr/bin:/bin");
    variables.put("PATH", path(path, Files.isDirectory(Path.of(WSL_PROGRAMS))));
    variables.putAll(settings.variables());
    variables.values().removeIf(value -> value.chars().anyMatch(Character::isISOControl));
    // The launcher changes to the folder by its real path, and the user may name it by another.
    boolean isUsual = real(folder).equals(real(terminal.installation()));
    String name = isUsual ? "grapevine" : "grapevine-%08x".formatted(real(folder).hashCode());
    return new Launch(name, folder, program, variables);
  }

  private static String real(Path folder) {
    try {
      return folder.toRealPath().toString();
    } catch (IOException absent) {
      return folder.toString();
    }
  }

  /** The user's PATH without relative entries, which would mean the peer's folder. */
  static String path(String ofUser, boolean isWsl) {
    return Stream.concat(Stream.of(ofUser.split(":")), Stream.of(isWsl ? WSL_PROGRAMS : ""))
        .filter(entry -> entry.startsWith("/"))
        .distinct()
        .collect(Collectors.joining(":"));
  }

  /**
   * Whether a manager's file can name the folder and the program. If not, it tells the user.
   *
   * @param unfit finds in a path what that file has no escape for
   */
  boolean hasNoPathWith(Pattern unfit, Terminal terminal) {
    Optional<String> path =
        Stream.concat(Stream.of(folder.toString()), program.stream())
            .filter(unfit.asPredicate())
            .findFirst();
    path.ifPresent(
        odd ->
            terminal.say(
                "the peer cannot be a service, since \"%s\" has a special character. Use another folder."
                    .formatted(odd.replace('\n', '?'))));
    return path.isEmpty();
  }

  /** The words that run the peer until it is stopped. It reads its settings from their file. */
  List<String> peerCommand() {
    return command("start", "--foreground");
  }

  List<String> command(String... arguments) {
    List<String> words = new ArrayList<>(program);
    words.addAll(List.of(arguments));
    return words;
  }

  /** The file that gets the peer's stdout and stderr. */
  Path log() {
    return new PeerLog(folder).file();
  }
}
