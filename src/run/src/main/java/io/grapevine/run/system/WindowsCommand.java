package io.grapevine.run.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.FileNames;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A command in the form that {@code CreateProcess} takes. It makes no native call, so it works on
 * every system.
 *
 * <p>Windows passes one line, which the program splits itself. Most follow the rules of the C
 * runtime, and get each argument unchanged. A batch file is read by {@code cmd.exe} instead, for
 * which no quoting is safe (CVE-2024-24576), so arguments that could become code are refused. A
 * script with {@code #!} is given to the program of that name on this machine.
 *
 * @param program the executable file
 * @param environment a NUL after each variable, in the order that Windows demands
 */
public record WindowsCommand(Path program, String line, String environment) {
  private static final int LINE_LENGTH_MAX = 32_766;
  private static final int BATCH_LINE_LENGTH_MAX = 8_191;
  private static final int SHEBANG_BYTES_MAX = 256;

  /** Java and the programs of Git expand patterns in words without quotes, so few go without. */
  private static final Pattern PLAIN = Pattern.compile("[\\w./:\\\\+-]+");

  private static final Pattern CODE_IN_BATCH = Pattern.compile("[\"%\\r\\n]");

  /**
   * The values of {@code TZ} that the C runtime reads. It takes any other, such as {@code
   * Asia/Tokyo}, for UTC with daylight saving time. Without the variable it has the machine's zone.
   */
  private static final Pattern ZONE = Pattern.compile("UTC|GMT|[A-Za-z]{3}[+-]?\\d.*");

  /** The names under which Windows has what other systems call by the first. */
  private static final Map<String, List<String>> SYNONYMS =
      Map.of("python3", List.of("python3", "python", "py"), "python", List.of("python", "py"));

  /** A command cannot begin. The message is for its user. */
  public static final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    /** The exit status that a shell would give. */
    public final int status;

    RefusedException(int status, String reason) {
      super(reason);
      this.status = status;
    }
  }

  /**
   * Finds the program, and quotes the arguments.
   *
   * @param variables all of the command, by names in which case does not count
   */
  public static WindowsCommand of(
      List<String> words, Path directory, SortedMap<String, String> variables)
      throws RefusedException, IOException {
    String name = words.getFirst();
    Path file =
        find(name, Optional.of(directory), variables)
            .orElseThrow(
                () -> new RefusedException(127, FileNames.printable(name) + ": not found"));
    List<String> arguments = new ArrayList<>(words.subList(1, words.size()));
    if (!hasExtension(file, "exe|com|bat|cmd")) {
      List<String> interpreter = interpreterOf(file);
      arguments.addFirst(file.toString().replace('\\', '/'));
      arguments.addAll(0, interpreter.subList(1, interpreter.size()));
      String needed = FileNames.printable(interpreter.getFirst());
      file =
          find(interpreter.getFirst(), Optional.empty(), variables)
              .orElseThrow(
                  () ->
                      new RefusedException(
                          127, "the script needs " + needed + ", which this machine lacks."));
    }
    boolean isBatch = hasExtension(file, "bat|cmd");
    String line = isBatch ? batchLine(file, arguments) : programLine(file, arguments);
    if (line.length() > (isBatch ? BATCH_LINE_LENGTH_MAX : LINE_LENGTH_MAX)) {
      throw new RefusedException(126, "the arguments are too long for Windows. Pass fewer.");
    }
    StringBuilder environment = new StringBuilder();
    variables.forEach((key, value) -> environment.append(key + "=" + value + "\0"));
    Path shell =
        Path.of(System.getenv().getOrDefault("SystemRoot", "C:\\Windows"), "System32", "cmd.exe");
    return new WindowsCommand(isBatch ? shell : file, line, environment.toString());
  }

  /** An empty map for variables, sorted as Windows sorts them: by their names in upper case. */
  public static SortedMap<String, String> newVariables() {
    return new TreeMap<>(Comparator.comparing(name -> name.toUpperCase(Locale.ROOT)));
  }

  /** The variables of this machine and of a command, without values that Windows would misread. */
  public static SortedMap<String, String> variables(
      Map<String, String> own, Map<String, String> sent) {
    SortedMap<String, String> variables = newVariables();
    variables.putAll(own);
    variables.putAll(sent);
    // An empty variable counts as unset here, and that would show all GPUs.
    variables.replace("CUDA_VISIBLE_DEVICES", "", "-1");
    variables.computeIfPresent("TZ", (_, zone) -> ZONE.matcher(zone).matches() ? zone : null);
    return variables;
  }

  /**
   * Looks a program up by {@code PATH} and {@code PATHEXT}. As on Unix, a plain name is not looked
   * for in the directory of the command. {@code ./gradlew} finds {@code gradlew.bat} first.
   *
   * @param directory against which a name with a separator is resolved, if there is one
   */
  static Optional<Path> find(String name, Optional<Path> directory, Map<String, String> variables) {
    List<String> extensions =
        Stream.of(variables.getOrDefault("PATHEXT", ".COM;.EXE;.BAT;.CMD").split(";", -1))
            .map(extension -> extension.toLowerCase(Locale.ROOT))
            .filter(extension -> extension.matches("\\.(exe|com|bat|cmd)"))
            .toList();
    if (name.contains("/") || name.contains("\\")) {
      List<String> folders = directory.map(Path::toString).stream().toList();
      return first(folders, name, extensions).or(() -> first(folders, name, List.of("")));
    }
    List<String> folders = List.of(variables.getOrDefault("PATH", "").split(";", -1));
    return SYNONYMS.getOrDefault(name, List.of(name)).stream()
        .flatMap(synonym -> first(folders, synonym, extensions).stream())
        .findFirst()
        .or(() -> first(folders, name, List.of("")));
  }

  private static Optional<Path> first(List<String> folders, String name, List<String> extensions) {
    for (String folder : folders) {
      for (String extension : extensions) {
        try {
          Path file = Path.of(folder.replace("\"", "")).resolve(name + extension).normalize();
          // This bash is the entrance to WSL, whose processes no job object holds.
          boolean isWsl =
              file.toString().matches("(?i).*[/\\\\](system32|windowsapps)[/\\\\]bash\\.exe");
          if (file.isAbsolute() && !isWsl && Files.isRegularFile(file)) {
            return Optional.of(file);
          }
        } catch (InvalidPathException impossible) {
          // No file has this name.
        }
      }
    }
    return Optional.empty();
  }

  /** Windows ignores dots and spaces at the end of a name, so {@code a.bat.} is a batch file. */
  private static boolean hasExtension(Path file, String extensions) {
    return file.toString().matches("(?is).*\\.(" + extensions + ")[. ]*");
  }

  /** The name of the program in the first line of a script, and its options. */
  private static List<String> interpreterOf(Path script) throws IOException, RefusedException {
    String first;
    try (InputStream in = Files.newInputStream(script)) {
      first = new String(in.readNBytes(SHEBANG_BYTES_MAX), UTF_8).lines().findFirst().orElse("");
    }
    List<String> words =
        new ArrayList<>(List.of(first.replaceFirst("^#!", "").strip().split("\\s+")));
    if (FileNames.name(words.getFirst()).equals("env")) {
      words.removeFirst();
      words.remove("-S");
    }
    if (!first.startsWith("#!") || words.isEmpty() || words.getFirst().isEmpty()) {
      throw new RefusedException(
          126, "the file is no program for Windows, and no script with #!. Name its interpreter.");
    }
    words.set(0, FileNames.name(words.getFirst()));
    return words;
  }

  private static String programLine(Path program, List<String> arguments) {
    List<String> words = new ArrayList<>(arguments.stream().map(WindowsCommand::quote).toList());
    // In cmd /c 'dir & echo "a b"' the last word is code, and cmd.exe knows no backslash escapes.
    int count = arguments.size();
    if (String.valueOf(program.getFileName()).equalsIgnoreCase("cmd.exe")
        && count >= 2
        && arguments.get(count - 2).equalsIgnoreCase("/c")) {
      words.set(count - 1, '"' + arguments.getLast() + '"');
      words.addFirst("/s");
    }
    words.addFirst("\"" + program + "\"");
    return String.join(" ", words);
  }

  private static String batchLine(Path script, List<String> arguments) throws RefusedException {
    StringBuilder line = new StringBuilder("\"" + script + "\"");
    if (Stream.concat(Stream.of(script.toString()), arguments.stream())
        .anyMatch(CODE_IN_BATCH.asPredicate())) {
      throw new RefusedException(
          126,
          "a batch file cannot safely get an argument with a quote, a percent sign or a line break."
              + " Pass it in a file or with --env.");
    }
    arguments.forEach(argument -> line.append(' ').append(quote(argument)));
    return "cmd.exe /d /e:on /v:off /s /c \"" + line + "\"";
  }

  /** A word as the C runtime reads it back: backslashes count only in front of a quote. */
  static String quote(String word) {
    if (PLAIN.matcher(word).matches()) {
      return word;
    }
    StringBuilder quoted = new StringBuilder("\"");
    int backslashes = 0;
    for (int i = 0; i < word.length(); i++) {
      char next = word.charAt(i);
      quoted.repeat('\\', next == '"' ? backslashes + 1 : 0).append(next);
      backslashes = next == '\\' ? backslashes + 1 : 0;
    }
    return quoted.repeat('\\', backslashes).append('"').toString();
  }
}
