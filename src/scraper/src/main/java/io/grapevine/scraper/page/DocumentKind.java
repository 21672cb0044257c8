package io.grapevine.scraper.page;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What a document is, after its type and its first characters. */
public enum DocumentKind {
  /** HTML or XHTML. */
  HTML,
  /** Text without a meaning of its own, such as CSV or other XML. */
  TEXT,
  /** Markdown. */
  MARKDOWN,
  /** RSS, Atom or JSON Feed, or a list of feeds in OPML. */
  FEED,
  /** A sitemap, or an index of them. */
  SITEMAP,
  /** JSON. */
  JSON,
  /** PDF. */
  PDF,
  /** Anything without text, such as pictures and archives. */
  OTHER;

  private static final int START_LENGTH = 4_096;
  private static final Pattern URL = Pattern.compile("\\s*+(?:https?://\\S++)?\\s*+");

  /** The name of the first element, after white space, declarations and comments. */
  private static final Pattern ROOT =
      Pattern.compile(
          "\\A(?:\\s++|<\\?[^>]*+>|<!--(?s:.{0,2000}?)-->|<![^>\\[]*+(?:\\[[^\\]]*+\\])?+[^>]*+>)*+<(?:[\\w.-]+:)?([\\w.-]+)");

  /** Whether each line is a URL, as in the simplest sitemaps (sitemaps.org). */
  private static boolean isSitemap(String text) {
    // The last line may be cut off within its scheme.
    int last = text.lastIndexOf('\n') + 1;
    String whole =
        "https://".startsWith(text.substring(last)) || "http://".startsWith(text.substring(last))
            ? text.substring(0, last)
            : text;
    return whole.stripTrailing().indexOf('\n') > 0
        && whole.lines().allMatch(line -> URL.matcher(line).matches());
  }

  /** Tells the kind of a text. */
  static DocumentKind of(MediaType type, String text) {
    if (type.isMarkdown()) {
      return MARKDOWN;
    }
    if (type.isJson()) {
      return JSON;
    }
    String start = text.substring(0, Math.min(text.length(), START_LENGTH)).stripLeading();
    Matcher root = ROOT.matcher(start);
    String name = root.find() ? root.group(1).toLowerCase(Locale.ROOT) : "";
    return switch (name) {
      case "rss", "rdf", "feed", "opml" -> FEED;
      case "urlset", "sitemapindex" -> SITEMAP;
      default -> {
        if (type.isPlain()) {
          yield isSitemap(text) ? SITEMAP : TEXT;
        }
        if (type.essence().equals("text/html") || type.essence().equals("application/xhtml+xml")) {
          // Programs often send JSON with the default type of their server.
          yield start.startsWith("{") || start.startsWith("[") ? JSON : HTML;
        }
        if (type.isXml()) {
          yield name.equals("html") ? HTML : TEXT;
        }
        if (isSitemap(text)) {
          yield SITEMAP;
        }
        yield start.startsWith("<") ? HTML : start.startsWith("{") ? JSON : TEXT;
      }
    };
  }
}
