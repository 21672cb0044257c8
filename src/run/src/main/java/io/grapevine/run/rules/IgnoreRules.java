package io.grapevine.run.rules;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.files.FileNames;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The lines of all {@code .grapevineignore} files that apply in one folder, with the syntax and the
 * meaning of gitignore(5): the last line that matches decides, and a file in a deeper folder comes
 * after those above it. The caller does not ask about entries of an excluded folder, since no line
 * can include those again.
 */
final class IgnoreRules {
  static final IgnoreRules NONE = new IgnoreRules(new Rule[0], 0);

  /** Limits the files that apply in one folder together, and so the work for each entry. */
  private static final int BYTES_MAX = 64 << 10;

  private static final String BYTE_ORDER_MARK = "\357\273\277";

  /** What the lines say about an entry. */
  enum Match {
    /** No line excludes it. */
    NONE,
    EXCLUDED,
    /** A line with "!" spells out its name, as {@code !target/} does and {@code !*} does not. */
    INCLUDED_BY_NAME
  }

  /**
   * @param start the length of the path of the rule's folder in bytes, with its slash
   */
  private record Rule(Glob glob, int start, Match match) {}

  private final Rule[] rules;
  private final int bytes;

  private IgnoreRules(Rule[] rules, int bytes) {
    this.rules = rules;
    this.bytes = bytes;
  }

  /**
   * Returns these rules, followed by those of the file in a folder.
   *
   * @param folder relative to the root; empty for the root
   * @throws IOException if the files have more than 64 KiB together
   */
  IgnoreRules plus(String folder, InputStream file) throws IOException {
    String text = new String(file.readNBytes(BYTES_MAX + 1), ISO_8859_1);
    if (bytes + text.length() > BYTES_MAX) {
      throw new IOException(
          "%s and the rules above it have more than 64 KiB. Use patterns such as *.log."
              .formatted(FileNames.printable(FileNames.join(folder, FileRules.IGNORE_FILE))));
    }
    int start = folder.isEmpty() ? 0 : Glob.bytes(folder).length() + 1;
    List<Rule> all = new ArrayList<>(List.of(rules));
    for (String line : text.substring(text.startsWith(BYTE_ORDER_MARK) ? 3 : 0).split("\n", -1)) {
      Rule rule = parse(trim(line), start);
      if (rule != null) {
        all.add(rule);
      }
    }
    return new IgnoreRules(all.toArray(new Rule[0]), bytes + text.length());
  }

  /** Removes a carriage return, and the trailing spaces that no backslash protects. */
  private static String trim(String line) {
    int length = line.length() - (line.endsWith("\r") ? 1 : 0);
    int end = 0;
    for (int at = 0; at < length; at++) {
      if (line.charAt(at) != ' ') {
        at += line.charAt(at) == '\\' ? 1 : 0;
        end = Math.min(length, at + 1);
      }
    }
    return line.substring(0, end);
  }

  private static @Nullable Rule parse(String line, int start) {
    boolean isNegated = line.startsWith("!");
    Glob glob =
        line.isEmpty() || line.startsWith("#")
            ? null
            : Glob.parse(isNegated ? line.substring(1) : line);
    if (glob == null) {
      return null;
    }
    Match included = glob.endsInLiteral() ? Match.INCLUDED_BY_NAME : Match.NONE;
    return new Rule(glob, start, isNegated ? included : Match.EXCLUDED);
  }

  /** Judges an entry of the folder by its path from the root. */
  Match match(String path, boolean isFolder) {
    if (rules.length == 0) {
      return Match.NONE;
    }
    String encoded = Glob.bytes(path);
    int nameStart = encoded.lastIndexOf('/') + 1;
    for (int i = rules.length - 1; i >= 0; i--) {
      if (rules[i].glob().matches(encoded, rules[i].start(), nameStart, isFolder)) {
        return rules[i].match();
      }
    }
    return Match.NONE;
  }
}
