package io.grapevine.web.page;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;

/**
 * Where a page sends its reader after a short time (HTML Standard, section 4.2.5.3, and the header
 * of the same name). A page that reloads itself later is left alone.
 */
public final class Refresh {
  private static final int SECONDS_MAX = 10;
  private static final int HEAD_SIZE = 64 << 10;

  private static final Pattern ELEMENT =
      Pattern.compile("(?i)http-equiv\\s*+=\\s*+[\"']?\\s*+refresh");
  private static final Pattern VALUE =
      Pattern.compile(
          "(?is)\\s*+([0-9]{0,9})(?:\\.[0-9.]*+)?+[\\s;,]++(?:url\\s*+=\\s*+)?+"
              + "(?:\"([^\"]*+).*|'([^']*+).*|(.*))");

  private Refresh() {}

  /** Reads the value of the header, or the content of the element; empty if there is no target. */
  public static Optional<String> target(String value) {
    Matcher matcher = VALUE.matcher(value);
    if (!matcher.matches()) {
      return Optional.empty();
    }
    String seconds = matcher.group(1);
    return Arrays.asList(matcher.group(2), matcher.group(3), matcher.group(4)).stream()
        .filter(target -> target != null && !target.isBlank())
        .filter(target -> seconds.isEmpty() || Integer.parseInt(seconds) <= SECONDS_MAX)
        .findFirst();
  }

  /**
   * Finds the element in a document. Inside {@code noscript} it counts if the page has nothing
   * else: such a page redirects with a script.
   *
   * @param address of the document
   */
  public static Optional<String> in(byte[] body, MediaType type, String address) {
    byte[] head = Arrays.copyOf(body, Math.min(body.length, HEAD_SIZE));
    if (type.isPlain() || !ELEMENT.matcher(new String(head, ISO_8859_1)).find()) {
      return Optional.empty();
    }
    Document document = Jsoup.parse(TextDecoder.decode(head, type), address);
    document.select("template").remove();
    Element meta = document.selectFirst("meta[http-equiv~=(?i)^\\s*refresh\\s*$][content~=\\S]");
    if (meta == null) {
      return Optional.empty();
    }
    String content = meta.attr("content");
    if (meta.closest("noscript") != null) {
      document.select("noscript, title").remove();
      if (document.hasText() || head.length < body.length) {
        return Optional.empty();
      }
    }
    return document.selectFirst("base[href]") == null
        ? target(content)
        : target(content).map(url -> meta.attr("content", url).absUrl("content"));
  }
}
