package io.grapevine.scraper.worker;

import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.HttpUrl;
import java.net.URI;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The normal form of URLs, by which a crawl recognises a page (RFC 3986 section 6.2). Scheme and
 * host are in lower case and ASCII. There is no default port, dot segment, empty query or fragment.
 * Unreserved characters such as {@code ~} are not escaped, and other escapes are in upper case.
 * Such a URL needs no escapes in JSON.
 *
 * <p>Spellings that a server may tell apart stay apart: {@code /a} and {@code /a/}, {@code /A},
 * {@code %2F} and {@code /}, or another order of the query.
 */
public final class PageUrl {
  /** Path of the file that names the sitemaps of a site. */
  static final String ROBOTS = "/robots.txt";

  /** Usual path of a sitemap. */
  static final String SITEMAP = "/sitemap.xml";

  /** Longest URL that {@code web-scrape} fetches. */
  private static final int MAX_LENGTH = 2_048;

  private static final Pattern ESCAPE = Pattern.compile("%\\p{XDigit}{2}");
  private static final Pattern UNRESERVED = Pattern.compile("[A-Za-z0-9._~-]");
  private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");
  private static final Pattern LABEL_OF_WEB = Pattern.compile("^www\\.");

  private PageUrl() {}

  /** The normal form; empty if the text is not an absolute http or https URL that can be used. */
  public static Optional<String> normalised(String text) {
    String trimmed = text.strip();
    if (trimmed.length() > MAX_LENGTH || CONTROL.matcher(trimmed).find()) {
      return Optional.empty();
    }
    try {
      return Optional.of(normalised(HttpUrl.parse(trimmed)))
          .filter(url -> url.length() <= MAX_LENGTH);
    } catch (WorkFailedException malformed) {
      return Optional.empty();
    }
  }

  private static String normalised(HttpUrl url) {
    URI uri = url.uri();
    String host = url.host().contains(":") ? "[" + url.host() + "]" : url.host();
    boolean isDefaultPort = url.port() == (uri.getScheme().equals("http") ? 80 : 443);
    String query = uri.getRawQuery();
    String target = uri.getRawPath() + (query == null || query.isEmpty() ? "" : "?" + query);
    return (uri.getScheme() + "://" + host + (isDefaultPort ? "" : ":" + url.port()))
        + ESCAPE.matcher(target).replaceAll(escape -> normalEscape(escape.group()));
  }

  private static String normalEscape(String escape) {
    String character = Character.toString(HexFormat.fromHexDigits(escape, 1, 3));
    return UNRESERVED.matcher(character).matches() ? character : escape.toUpperCase(Locale.ROOT);
  }

  /** The host and port of a URL in normal form, without a leading {@code www.}. */
  static String site(String url) {
    int start = url.indexOf("//") + 2;
    return LABEL_OF_WEB.matcher(url.substring(start, url.indexOf('/', start))).replaceFirst("");
  }

  /** The scheme, host and port of a URL in normal form. */
  static String origin(String url) {
    return url.substring(0, url.indexOf('/', url.indexOf("//") + 2));
  }

  /** Where the site of a URL in normal form names its pages (sitemaps.org). */
  public static List<String> sitemaps(String url) {
    return List.of(origin(url) + ROBOTS, origin(url) + SITEMAP);
  }
}
