package io.grapevine.job.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

/**
 * Escapes U+0085, U+2028 and U+2029 in JSON that is framed by lines, as in NDJSON and server-sent
 * events. JSON allows these characters in strings, but Python's {@code splitlines()}, httpx and
 * Java's {@code Scanner} end a line there. They can occur only in strings, so escaping them needs
 * no parser and changes no value.
 */
public final class LineSeparators {
  // The UTF-8 encodings of the separators, with each byte written as one ISO 8859-1 character.
  private static final String NEXT_LINE = "\302\205";
  private static final String LINE_SEPARATOR = "\342\200\250";
  private static final String PARAGRAPH_SEPARATOR = "\342\200\251";

  private LineSeparators() {}

  /** Escapes complete lines in UTF-8. */
  public static byte[] escape(byte[] lines) {
    return new String(lines, ISO_8859_1)
        .replace(NEXT_LINE, "\\u0085")
        .replace(LINE_SEPARATOR, "\\u2028")
        .replace(PARAGRAPH_SEPARATOR, "\\u2029")
        .getBytes(ISO_8859_1);
  }
}
