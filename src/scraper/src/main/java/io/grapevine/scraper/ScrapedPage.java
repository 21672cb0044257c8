package io.grapevine.scraper;

import com.sun.management.ThreadMXBean;
import io.grapevine.job.data.WellFormedText;
import java.io.FilterReader;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.hc.core5.http.HttpHeaders;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.jsoup.parser.Parser;
import org.jsoup.parser.Tag;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds the result of {@code web-scrape} by parsing a page with jsoup. Each part of the result has
 * a size limit, and {@code truncated} indicates whether any limit was reached.
 */
final class ScrapedPage {
  private static final ThreadMXBean THREADS =
      ManagementFactory.getPlatformMXBean(ThreadMXBean.class);

  /**
   * The bytes that the parser can allocate beyond its limit, which is checked only whenever it
   * reads the next 2 048 characters.
   */
  private static final int MAX_OVERSHOOT = 24 << 20;

  /** The URLs that the schema of the payload accepts, so that any link can be submitted. */
  private static final Pattern FETCHABLE =
      Pattern.compile("(?s)(?=.{1,2048}\\z)https?://[^/?#\\s]");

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

  private final ObjectNode result = JsonMapper.shared().createObjectNode();

  private ScrapedPage() {}

  /** Returns the bytes of heap that {@link #read} may need for a page. */
  static long memoryFor(FetchedPage page) {
    return maxAllocation(page) + MAX_OVERSHOOT;
  }

  /** For large real pages, jsoup allocates five to seven times their size. */
  private static long maxAllocation(FetchedPage page) {
    return (8 << 20) + 12L * page.body().bytes().length;
  }

  /**
   * Reads the page that was fetched for a URL. Call it on a platform thread, as all handlers have,
   * because the JVM does not count the allocations of a virtual thread.
   */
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
    PageDecoder decoder = new PageDecoder(page);
    Document document = isHtml ? decoder.html(html -> parse(page, html)) : Document.createShell("");
    String text = !isHtml && page.isText() ? decoder.text() : document.body().text();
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

  /**
   * Parses a page until the parser has allocated {@link #maxAllocation}. The size of the page does
   * not limit that of its tree, because the parser copies misnested formatting elements with all
   * their attributes (WHATWG HTML, section 13.2.4.3). A page of 1 MB can thus need several GB.
   */
  private Document parse(FetchedPage page, String text) {
    Parser parser = Parser.htmlParser();
    if (page.isXml()) {
      parser.tagSet().onNewTag(tag -> tag.set(Tag.SelfClose));
    }
    Reader html = new StringReader(text);
    long limit = THREADS.getCurrentThreadAllocatedBytes() + maxAllocation(page);
    Reader limited =
        new FilterReader(html) {
          @Override
          public int read(char[] buffer, int offset, int length) throws IOException {
            int count = super.read(buffer, offset, length);
            if (count > 0 && THREADS.getCurrentThreadAllocatedBytes() > limit) {
              result.put("truncated", true);
              return -1;
            }
            return count;
          }
        };
    return parser.parseInput(limited, page.address().toString());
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
      boolean isFetchable = FETCHABLE.matcher(url).lookingAt();
      length += Math.max(isFetchable ? url.length() : 0, document.baseUri().length());
      if (length > MAX_LINKS_LENGTH) {
        result.put("truncated", true);
        break;
      }
      if (isFetchable) {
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
