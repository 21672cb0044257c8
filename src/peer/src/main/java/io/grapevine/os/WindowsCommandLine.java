package io.grapevine.os;

import java.util.ArrayList;
import java.util.List;

/**
 * Converts between a list of arguments and the single command line that a Windows process gets, by
 * the rules of Microsoft's "Parsing C command-line arguments". Wildcards are ordinary characters.
 */
public final class WindowsCommandLine {
  private WindowsCommandLine() {}

  /** The arguments of this process, starting with the program's name. Use it only on Windows. */
  public static List<String> ofThisProcess() {
    return split(Kernel32.string(Kernel32.call("GetCommandLineW").value()));
  }

  public static List<String> split(String line) {
    List<String> words = new ArrayList<>();
    StringBuilder word = null;
    boolean isQuoted = false;
    int backslashes = 0;
    for (int at = 0; at <= line.length(); at++) {
      char next = at < line.length() ? line.charAt(at) : ' ';
      if (at == line.length() || (!isQuoted && (next == ' ' || next == '\t'))) {
        if (word != null) {
          words.add(word.toString());
        }
        word = null;
      } else {
        word = word == null ? new StringBuilder() : word;
        if (next != '"') {
          word.append(next);
        } else {
          // In front of a quote, each pair of backslashes stands for one, and an odd one escapes
          // it.
          word.setLength(word.length() - (backslashes + 1) / 2);
          if (backslashes % 2 == 1) {
            word.append('"');
          } else if (isQuoted && line.startsWith("\"", at + 1)) {
            word.append(line.charAt(++at));
          } else {
            isQuoted = !isQuoted;
          }
        }
      }
      backslashes = next == '\\' ? backslashes + 1 : 0;
    }
    return words;
  }

  /**
   * Quotes arguments into a command line that {@link #split} reverses. It is not safe for cmd.exe.
   */
  public static String join(List<String> words) {
    return String.join(
        " ",
        words.stream()
            .map(word -> word.replaceAll("(\\\\*+)(\"|\\z)", "$1$1$2").replace("\"", "\\\""))
            .map(word -> '"' + word + '"')
            .toList());
  }
}
