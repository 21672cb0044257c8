package io.grapevine.scraper.page;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;

/**
 * Decides whether a refresh is a redirect (HTML Standard, section 4.2.5.3: the {@code meta}
 * element, and the {@code Refresh} header).
 *
 * <p>A refresh without a delay always is, since a reader never sees its page. After a delay it can
 * mean two things. A notice such as "We have moved" only leads to the real page. A news ticker or a
 * slide show has content of its own, which is what the client has asked for. So a delayed refresh
 * is followed only from a page with hardly any text.
 */
public final class Refresh {
  private static final int MAX_SECONDS = 10;
  private static final int HEAD_SIZE = 64 << 10;

  /** The longest text of a notice, in characters. It leaves room for two languages. */
  private static final int MAX_NOTICE_LENGTH = 400;

  private static final Pattern ELEMENT =
      Pattern.compile("(?i)http-equiv\\s*+=\\s*+[\"']?\\s*+refresh");
  private static final Pattern VALUE =
      Pattern.compile(
          "(?is)\\s*+([0-9]{0,9})(?:\\.[0-9.]*+)?+[\\s;,]++(?:url\\s*+=\\s*+)?+"
              + "(?:\"([^\"]*+).*|'([^']*+).*|(.*))");

  /** The value of the header or the element, with the whole seconds of its delay. */
  private record Instruction(int seconds, String url) {}

  private Refresh() {}

  /**
   * The URL that a response redirects to by a refresh. It may be relative.
   *
   * @param header the value of the {@code Refresh} header; empty if there is none
   * @param address the URL of the document
   * @param isSuccess whether the status is 2xx. An error page that leads to the home page after
   *     some seconds is still an error
   */
  public static Optional<String> target(
      String header, byte[] body, MediaType type, String address, boolean isSuccess) {
    return parse(header)
        .or(() -> element(body, type, address))
        .filter(refresh -> refresh.seconds() <= MAX_SECONDS)
        .filter(refresh -> refresh.seconds() == 0 || (isSuccess && isNotice(body, type)))
        .map(Instruction::url);
  }

  private static Optional<Instruction> parse(String value) {
    Matcher matcher = VALUE.matcher(value);
    if (!matcher.matches()) {
      return Optional.empty();
    }
    int seconds = matcher.group(1).isEmpty() ? 0 : Integer.parseInt(matcher.group(1));
    return Arrays.asList(matcher.group(2), matcher.group(3), matcher.group(4)).stream()
        .filter(url -> url != null && !url.isBlank())
        .findFirst()
        .map(url -> new Instruction(seconds, url));
  }

  /**
   * Finds the element in a document. Inside {@code noscript} it counts if the page has nothing
   * else: such a page redirects with a script.
   */
  private static Optional<Instruction> element(byte[] body, MediaType type, String address) {
    byte[] head = Arrays.copyOf(body, Math.min(body.length, HEAD_SIZE));
    if (type.isPlain() || !ELEMENT.matcher(new String(head, ISO_8859_1)).find()) {
      return Optional.empty();
    }
    Charset charset = TextDecoder.charset(head, type);
    Document document = Jsoup.parse(TextDecoder.decode(head, charset), address);
    document.select("template").remove();
    Element meta = document.selectFirst("meta[http-equiv~=(?i)^\\s*refresh\\s*$][content~=\\S]");
    if (meta == null) {
      return Optional.empty();
    }
    if (meta.closest("noscript") != null) {
      document.select("noscript, title").remove();
      if (document.hasText() || head.length < body.length) {
        return Optional.empty();
      }
    }
    boolean hasBase = document.selectFirst("base[href]") != null;
    return parse(meta.attr("content"))
        .map(
            refresh -> {
              String url = new QueryEncoding(charset).applyTo(refresh.url());
              return new Instruction(
                  refresh.seconds(), hasBase ? meta.attr("content", url).absUrl("content") : url);
            });
  }

  /** Whether the document is HTML or plain text that says little besides its menus. */
  private static boolean isNotice(byte[] body, MediaType type) {
    if (body.length > HEAD_SIZE || type.isMedia() || MediaType.isBinary(body)) {
      return false;
    }
    String text = TextDecoder.decode(body, type);
    DocumentKind kind = DocumentKind.of(type, text);
    Document document = Jsoup.parse(text);
    document.select("nav, body > header, footer, aside, noscript, template").remove();
    return (kind == DocumentKind.HTML || kind == DocumentKind.TEXT)
        && document.body().text().length() <= MAX_NOTICE_LENGTH;
  }
}
