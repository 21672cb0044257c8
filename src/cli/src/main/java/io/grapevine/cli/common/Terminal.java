package io.grapevine.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The environment and standard streams of a command. Commands must print through these methods,
 * which sanitize the output: names and messages come from other machines and could contain terminal
 * escape sequences.
 *
 * @param folder the working directory; absolute
 * @param isInteractive whether stdout is a terminal
 * @param showsProgress whether stderr is a terminal
 */
public record Terminal(
    Map<String, String> environment,
    Path folder,
    InputStream in,
    PrintStream out,
    PrintStream err,
    boolean isInteractive,
    boolean showsProgress) {

  /** Control characters, line separators, and the characters that reorder bidirectional text. */
  private static final Pattern UNSAFE =
      Pattern.compile("[\\p{Cc}\\x{2028}-\\x{202E}\\x{2066}-\\x{2069}]");

  private static final int S_IFMT = 0xF000;
  private static final int S_IFCHR = 0x2000;

  /** Returns the terminal of this process. */
  public static Terminal ofProcess() {

    return new Terminal(
        System.getenv(),
        Path.of("").toAbsolutePath(),
        System.in,
        System.out,
        System.err,
        isTerminal(Path.of("/dev/stdout")),
        isTerminal(Path.of("/dev/stderr")));
  }

  /**
   * Checks whether a stream is a character device, falling back to {@link System#console}. The
   * console alone is not enough, because it exists only if stdin is also a terminal, which is not
   * the case under xargs, for example.
   */
  private static boolean isTerminal(Path stream) {
    try {
      return ((int) Files.getAttribute(stream, "unix:mode") & S_IFMT) == S_IFCHR
          && !Files.isSameFile(stream, Path.of("/dev/null"));
    } catch (IOException | UnsupportedOperationException _) {
      return Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
    }
  }

  /** Returns a copy of this terminal with progress bars disabled. */
  public Terminal withoutProgress() {
    return new Terminal(environment, folder, in, out, err, isInteractive, false);
  }

  /** Prints one line of output to stdout. Embedded line breaks are replaced to prevent spoofing. */
  public void print(String line) {
    out.println(sanitize(line));
  }

  /** Prints one line of a hint or an error to stderr. */
  public void note(String line) {
    err.println(sanitize(line));
  }

  /** Streams a log or other text to {@code target}, sanitized by {@link #sanitizeLines}. */
  public static void copyText(InputStream source, PrintStream target) throws IOException {
    try (Reader text = new InputStreamReader(source, UTF_8)) {
      char[] buffer = new char[8_192];
      for (int count; !target.checkError() && (count = text.read(buffer)) >= 0; ) {
        target.print(sanitizeLines(new String(buffer, 0, count)));
      }
    }
  }

  /**
   * Sanitizes multi-line text. Color codes are removed, carriage returns (as used by progress bars)
   * become line breaks, and other control characters except tabs become "?".
   */
  public static String sanitizeLines(String text) {
    String plain = text.replaceAll("\\e\\[[0-9;]*[mK]", "").replaceAll("\r\n?", "\n");
    return UNSAFE.matcher(plain).replaceAll(found -> "\n\t".contains(found.group()) ? "$0" : "?");
  }

  /** Prints a value as one line of JSON, in ASCII. */
  public void printJson(Object value) {
    print(
        JsonMapper.shared()
            .writer()
            .with(JsonWriteFeature.ESCAPE_NON_ASCII)
            .writeValueAsString(value));
  }

  /** Prints rows in aligned columns. Each row has as many cells as the header. */
  public void printTable(List<String> header, List<List<String>> rows) {
    List<List<String>> all = Stream.concat(Stream.of(header), rows.stream()).toList();
    int[] widths = new int[header.size()];
    all.forEach(row -> Arrays.setAll(widths, i -> Math.max(widths[i], row.get(i).length())));
    for (List<String> row : all) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < widths.length; i++) {
        line.append(row.get(i)).repeat(' ', widths[i] - row.get(i).length() + 2);
      }
      print(line.toString().stripTrailing());
    }
  }

  private static String sanitize(String text) {
    return UNSAFE.matcher(text).replaceAll("?");
  }

  /**
   * Prompts on stderr, and reads a line from stdin. The result is empty at the end of the input.
   */
  String ask(String prompt) throws IOException {
    note(prompt);
    return Objects.requireNonNullElse(
        new BufferedReader(new InputStreamReader(in, UTF_8)).readLine(), "");
  }

  /** Returns an environment variable, unless it is unset or blank. */
  public Optional<String> variable(String name) {
    return Optional.ofNullable(environment.get(name)).filter(value -> !value.isBlank());
  }

  /**
   * Returns the folder for the command's own files, following the XDG Base Directory Specification.
   */
  public Path stateFolder() {
    Path home = Path.of(variable("HOME").orElse(System.getProperty("user.home")));
    return variable("XDG_STATE_HOME")
        .map(Path::of)
        .filter(Path::isAbsolute)
        .orElse(home.resolve(".local/state"))
        .resolve("grapevine");
  }

  /**
   * Formats an API timestamp in the local time zone, such as 2030-01-31 14:30. Returns an empty
   * string for null.
   */
  public static String localTime(JsonNode timestamp) {
    return !timestamp.isString()
        ? ""
        : String.format(
            Locale.ROOT,
            "%tF %<tR",
            JsonMapper.shared().treeToValue(timestamp, Instant.class).toEpochMilli());
  }
}
