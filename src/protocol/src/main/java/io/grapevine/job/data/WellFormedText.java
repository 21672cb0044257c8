package io.grapevine.job.data;

/**
 * Detects and replaces characters that UTF-8 or PostgreSQL cannot represent: unpaired surrogates
 * and NUL.
 */
public final class WellFormedText {
  private static final char REPLACEMENT = '\uFFFD';

  private WellFormedText() {}

  /** Whether the text is free of unpaired surrogates and NUL characters. */
  public static boolean isWellFormed(CharSequence text) {
    return indexOfFault(text, 0) < 0;
  }

  /** Returns the string with every disallowed character replaced by U+FFFD. */
  public static String of(String text) {
    int at = indexOfFault(text, 0);
    if (at < 0) {
      return text;
    }
    StringBuilder replaced = new StringBuilder(text);
    for (; at >= 0; at = indexOfFault(replaced, at + 1)) {
      replaced.setCharAt(at, REPLACEMENT);
    }
    return replaced.toString();
  }

  /**
   * Returns the string, made well formed and shortened to {@code maxLength}. An ellipsis replaces
   * the middle, since an error message often states its cause at the end.
   *
   * @param maxLength the maximum length in characters, at least 3
   */
  public static String shortened(String text, int maxLength) {
    if (text.length() <= maxLength) {
      return of(text);
    }
    int cutFrom = maxLength / 2;
    int cutTo = text.length() - (maxLength - 1 - cutFrom);
    if (Character.isHighSurrogate(text.charAt(cutFrom - 1))) {
      cutFrom--;
    }
    if (Character.isLowSurrogate(text.charAt(cutTo))) {
      cutTo++;
    }
    return of(text.substring(0, cutFrom) + "…" + text.substring(cutTo));
  }

  private static int indexOfFault(CharSequence text, int from) {
    for (int at = from; at < text.length(); at++) {
      char c = text.charAt(at);
      if (c == 0) {
        return at;
      }
      if (Character.isSurrogate(c)) {
        boolean paired =
            at + 1 < text.length() && Character.isSurrogatePair(c, text.charAt(at + 1));
        if (!paired) {
          return at;
        }
        at++;
      }
    }
    return -1;
  }
}
