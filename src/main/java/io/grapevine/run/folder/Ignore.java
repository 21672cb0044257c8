package io.grapevine.run.folder;

import io.grapevine.files.FileNames;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Says which paths are left out: {@code .git}, {@code .venv}, {@code .env}, {@code node_modules},
 * {@code __pycache__}, and what the rules name.
 *
 * <p>A rule is a pattern with {@code *}, {@code ?} and {@code **}. With a slash before its end it
 * begins at the top; else it matches at any depth. {@code !} takes a path in again, and {@code #}
 * begins a comment. The last rule that matches counts.
 */
public final class Ignore implements Predicate<String> {
  /** The name of the file with the rules. */
  public static final String FILE = ".grapevineignore";

  private static final int FILE_SIZE_MAX = 64 << 10;
  private static final Set<String> ALWAYS =
      Set.of(".git", ".venv", ".env", "node_modules", "__pycache__");

  private record Rule(String pattern, boolean isAnchored, boolean leavesOut) {}

  private final List<Rule> rules = new ArrayList<>();

  private Ignore() {}

  /**
   * With the rules of the folder's {@link #FILE}, if there is one.
   *
   * @throws IOException if the file cannot be read, or has more than 64 KiB
   */
  public static Ignore of(Path folder) throws IOException {
    Path file = folder.resolve(FILE);
    if (!Files.isRegularFile(file)) {
      return of(List.of());
    }
    try (InputStream in = Files.newInputStream(file)) {
      byte[] text = in.readNBytes(FILE_SIZE_MAX + 1);
      if (text.length > FILE_SIZE_MAX) {
        throw new IOException(FILE + " has more than 64 KiB. Use patterns such as *.log.");
      }
      return of(FileNames.fromBytes(text).lines().toList());
    }
  }

  /** With these rules. */
  public static Ignore of(List<String> lines) {
    Ignore ignore = new Ignore();
    for (String line : lines) {
      String pattern = line.strip().replaceAll("^!|/+$", "");
      if (!pattern.isEmpty() && !pattern.startsWith("#")) {
        ignore.rules.add(
            new Rule(
                pattern.replaceFirst("^\\.?/", ""),
                pattern.contains("/"),
                !line.strip().startsWith("!")));
      }
    }
    return ignore;
  }

  /** Whether the path or one of its folders is left out. */
  @Override
  public boolean test(String path) {
    for (Rule rule : rules.reversed()) {
      if (matches(rule, path)) {
        return rule.leavesOut();
      }
    }
    // Where case does not count, a result .GIT/hooks/pre-commit would be a program in .git.
    for (String name : path.toLowerCase(Locale.ROOT).split("/", -1)) {
      if (ALWAYS.contains(name)) {
        return true;
      }
    }
    return false;
  }

  /** Keeps the places of the path that the pattern has reached, so no pattern takes long. */
  private static boolean matches(Rule rule, String path) {
    String pattern = rule.pattern();
    int end = path.length();
    boolean[] reached = new boolean[end + 1];
    for (int i = 0; i < end; i++) {
      reached[i] = i == 0 || (!rule.isAnchored() && path.charAt(i - 1) == '/');
    }
    int step;
    for (int at = 0; at < pattern.length(); at += step) {
      step = pattern.startsWith("**/", at) ? 3 : pattern.startsWith("**", at) ? 2 : 1;
      char sign = pattern.charAt(at);
      if (sign == '*') {
        boolean wasReached = reached[0];
        for (int i = 1; i <= end; i++) {
          boolean isSlash = path.charAt(i - 1) == '/';
          reached[i] |=
              step == 1 ? reached[i - 1] && !isSlash : wasReached && (step == 2 || isSlash);
          wasReached |= reached[i];
        }
      } else {
        for (int i = end; i > 0; i--) {
          char found = path.charAt(i - 1);
          reached[i] = reached[i - 1] && (found == sign || (sign == '?' && found != '/'));
        }
        reached[0] = false;
      }
    }
    for (int i = 1; i <= end; i++) {
      if (reached[i] && (i == end || path.charAt(i) == '/')) {
        return true;
      }
    }
    return false;
  }
}
