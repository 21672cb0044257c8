package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.data.WellFormedText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.apache.hc.core5.http.HttpHeaders;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds the result of {@code web-scrape} by parsing a page with jsoup. Each part of the result has
 * a size limit, and {@code truncated} indicates whether any limit was reached.
 */
final class ScrapedPage {
  /**
   * Maximum number of tags parsed. For some tags the parser needs a hundred times their size in
   * memory.
   */
  static final int MAX_TAGS = 250_000;

  static final int MAX_TEXT_LENGTH = 200_000;

  /**
   * Maximum total length in characters of all link URLs. The same limit applies separately to image
   * URLs.
   */
  static final int MAX_LINKS_LENGTH = 1_000_000;

  /** Maximum number of headings. The same limit applies separately to meta elements. */
  static final int MAX_ELEMENTS = 200;

  /** The maximum length of any other value, such as the title or a heading. */
  private static final int MAX_VALUE_LENGTH = 2_000;

  /** Browsers read these legacy charsets as their supersets (WHATWG Encoding, section 4.2). */
  private static final Map<String, String> SUPERSETS =
      Map.of(
          "US-ASCII",
          "windows-1252",
          "ISO-8859-1",
          "windows-1252",
          "GB2312",
          "GB18030",
          "GBK",
          "GB18030",
          "EUC-KR",
          "x-windows-949",
          "Big5",
          "Big5-HKSCS",
          "Shift_JIS",
          "windows-31j");

  private final ObjectNode result = JsonMapper.shared().createObjectNode();

  private ScrapedPage() {}

  /** Reads the page that was fetched for a URL. */
  static ObjectNode read(String url, FetchedPage page) {
    ScrapedPage scraped = new ScrapedPage();
    scraped.add(url, page);
    return scraped.result;
  }

  private void add(String url, FetchedPage page) {
    result
        .put("url", url)
        .put("finalUrl", page.address().toString())
        .put("statusCode", page.statusCode())
        .put(
            "contentType",
            WellFormedText.shortened(page.header(HttpHeaders.CONTENT_TYPE), MAX_VALUE_LENGTH))
        .put("byteCount", page.body().bytes().length)
        .put("truncated", page.body().truncated());
    boolean isHtml = page.isHtml();
    Document document = isHtml ? parse(page) : Document.createShell("");
    String text =
        !isHtml && page.isText()
            ? new String(page.body().bytes(), supersetOf(requireNonNullElse(page.charset(), UTF_8)))
            : document.body().text();
    result
        .put("title", limited(document.title()))
        .put("language", limited(document.select("html").attr("lang")))
        .put(
            "description",
            limited(document.select("meta[name=description]").attr("content").strip()))
        .put("text", limited(text, MAX_TEXT_LENGTH));
    addMetadata(document);
    addHeadings(document);
    addUrls("links", document, "a", "href");
    addUrls("images", document, "img", "src");
    if (!page.header(HttpHeaders.ETAG).isEmpty()) {
      result.put("etag", limited(page.header(HttpHeaders.ETAG)));
    }
  }

  private Document parse(FetchedPage page) {
    byte[] html = page.body().bytes();
    int length = 0;
    for (int tags = 0; length < html.length; length++) {
      if (html[length] == '<' && ++tags > MAX_TAGS) {
        result.put("truncated", true);
        break;
      }
    }
    Charset declared = page.charset();
    if (declared != null) {
      return parse(page, length, supersetOf(declared));
    }
    Document document = parse(page, length, null);
    // If the meta element was readable as ASCII, the page cannot be UTF-16, even if that element
    // says it is.
    Charset actual =
        document.charset().name().startsWith("UTF-16") ? UTF_8 : supersetOf(document.charset());
    return actual.equals(document.charset()) ? document : parse(page, length, actual);
  }

  /**
   * Parses the page. A byte order mark overrides the given charset. If there is neither, jsoup
   * takes the charset from a meta element.
   */
  private static Document parse(FetchedPage page, int length, @Nullable Charset charset) {
    try {
      return Jsoup.parse(
          new ByteArrayInputStream(page.body().bytes(), 0, length),
          charset == null ? null : charset.name(),
          page.address().toString());
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  private static Charset supersetOf(Charset charset) {
    return Charset.forName(SUPERSETS.getOrDefault(charset.name(), charset.name()), charset);
  }

  /**
   * Duplicate URLs also count towards the limit, because resolving each one against a long base URL
   * is expensive.
   */
  private void addUrls(String member, Document document, String tag, String attribute) {
    Set<String> urls = new LinkedHashSet<>();
    long length = 0;
    for (Element element : document.select("%s[%s]".formatted(tag, attribute))) {
      String url = element.absUrl(attribute);
      boolean isHttp = url.startsWith("http://") || url.startsWith("https://");
      length += Math.max(isHttp ? url.length() : 0, document.baseUri().length());
      if (length > MAX_LINKS_LENGTH) {
        result.put("truncated", true);
        break;
      }
      if (isHttp) {
        urls.add(WellFormedText.of(url));
      }
    }
    urls.forEach(result.putArray(member)::add);
  }

  private void addHeadings(Document document) {
    ArrayNode headings = result.putArray("headings");
    for (Element heading : select(document, "h1, h2, h3, h4, h5, h6")) {
      headings
          .addObject()
          .put("level", heading.normalName().charAt(1) - '0')
          .put("text", limited(heading.text()));
    }
  }

  /** Maps each meta name to a list of values, because a name such as og:image can be repeated. */
  private void addMetadata(Document document) {
    ObjectNode metadata = result.putObject("metadata");
    for (Element meta : select(document, "meta[name][content], meta[property][content]")) {
      String name = meta.attr(meta.hasAttr("name") ? "name" : "property").toLowerCase(Locale.ROOT);
      metadata.withArrayProperty(limited(name)).add(limited(meta.attr("content").strip()));
    }
  }

  private List<Element> select(Document document, String query) {
    List<Element> found = document.select(query);
    if (found.size() > MAX_ELEMENTS) {
      result.put("truncated", true);
    }
    return found.subList(0, Math.min(found.size(), MAX_ELEMENTS));
  }

  private String limited(String text) {
    return limited(text, MAX_VALUE_LENGTH);
  }

  private String limited(String text, int maxLength) {
    if (text.length() > maxLength) {
      result.put("truncated", true);
    }
    return WellFormedText.of(text.substring(0, Math.min(text.length(), maxLength)));
  }
}
