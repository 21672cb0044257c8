package io.grapevine.scraper.page;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The type that a {@code Content-Type} header names. A header with several types, as broken servers
 * send it, names the last one (Fetch Standard, "extract a MIME type").
 *
 * @param essence the type and subtype in lower case, such as {@code text/html}; empty if there is
 *     none
 * @param charset the charset label as it was sent; empty if there is none
 */
public record MediaType(String essence, String charset) {
  private static final Pattern ESSENCE = Pattern.compile("\\s*([\\w.+-]+/[\\w.+-]+)");
  private static final Pattern CHARSET =
      Pattern.compile("(?i)charset\\s*=\\s*[\"']?\\s*([^\\s;,\"']{1,40})");
  private static final int SNIFFED_SIZE = 1_445;

  /** Reads a header; whatever it holds is valid. */
  public static MediaType parse(String header) {
    String essence = "";
    String charset = "";
    for (String value : header.split(",", -1)) {
      Matcher type = ESSENCE.matcher(value);
      if (type.lookingAt() && !type.group(1).equalsIgnoreCase(essence)) {
        essence = type.group(1).toLowerCase(Locale.ROOT);
        charset = "";
      }
      Matcher label = CHARSET.matcher(value);
      charset = label.find() ? label.group(1) : charset;
    }
    return new MediaType(essence, charset);
  }

  /** Whether it is text whose markup, if there is any, means nothing. */
  boolean isPlain() {
    return essence.startsWith("text/") && !essence.equals("text/html") && !isXml();
  }

  /** Whether it is XML (RFC 7303). */
  boolean isXml() {
    return essence.endsWith("/xml") || essence.endsWith("+xml");
  }

  /** Whether it is JSON (RFC 6839 section 3.1). */
  boolean isJson() {
    return essence.endsWith("/json") || essence.endsWith("+json");
  }

  /** Whether it is Markdown (RFC 7763). */
  boolean isMarkdown() {
    return essence.equals("text/markdown") || essence.equals("text/x-markdown");
  }

  /** Whether it is a picture, sound, film or font, of which no text can be read. */
  public boolean isMedia() {
    return essence.matches("(image|audio|video|font)/.*");
  }

  /**
   * Whether the first bytes hold one that no text has (MIME Sniffing Standard, section 3). A byte
   * order mark makes them text.
   */
  static boolean isBinary(byte[] bytes) {
    if (Encoding.byteOrderMark(bytes).isPresent()) {
      return false;
    }
    for (int index = 0; index < Math.min(bytes.length, SNIFFED_SIZE); index++) {
      int unit = bytes[index];
      if (unit >= 0 && unit < ' ' && "\t\n\f\r\u001B".indexOf(unit) < 0) {
        return true;
      }
    }
    return false;
  }
}
