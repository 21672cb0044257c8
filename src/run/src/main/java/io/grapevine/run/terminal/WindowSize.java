package io.grapevine.run.terminal;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The size of a terminal in characters. Both numbers are between 1 and 9999. */
public record WindowSize(int columns, int rows) {
  /** For a terminal that does not tell its size. */
  public static final WindowSize DEFAULT = new WindowSize(80, 24);

  private static final Pattern TEXT = Pattern.compile("([1-9][0-9]{0,3})x([1-9][0-9]{0,3})");

  /** Reads a text such as {@code 80x24}; empty if it is no size. */
  public static Optional<WindowSize> parse(String text) {
    Matcher size = TEXT.matcher(text);
    return size.matches()
        ? Optional.of(
            new WindowSize(Integer.parseInt(size.group(1)), Integer.parseInt(size.group(2))))
        : Optional.empty();
  }

  /** The text that {@link #parse} reads. */
  @Override
  public String toString() {
    return columns + "x" + rows;
  }
}
