package io.grapevine.web;

import io.grapevine.work.http.HostName;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * URLs in one form, so that a page is fetched once (RFC 3986 section 6.2): scheme and host in lower
 * case and ASCII, without a default port and a fragment. Such a URL needs no escapes in JSON.
 */
public final class PageUrl {
  /** Path of the file that names the sitemaps of a site. */
  static final String ROBOTS = "/robots.txt";

  /** Usual path of a sitemap. */
  static final String SITEMAP = "/sitemap.xml";

  /** Longest URL that {@code web-scrape} fetches. */
  private static final int LENGTH_MAX = 2_048;

  /** Groups: scheme, host, port, path and query. */
  private static final Pattern FORM =
      Pattern.compile(
          "(?i)(https?)://([^/?#\\\\:@\\[\"\\s]++|\\[[0-9a-f:.]+])(?::([0-9]{0,5}))?"
              + "((?:[/?\\\\][^#]*)?)(?:#.*)?");

  private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");
  private static final Pattern LABEL_OF_WEB = Pattern.compile("^www\\.");

  private PageUrl() {}

  /** The normal form; empty if the text is not an absolute http or https URL that can be used. */
  public static Optional<String> normalised(String text) {
    String trimmed = text.strip();
    Matcher form = FORM.matcher(trimmed);
    if (trimmed.length() > LENGTH_MAX || CONTROL.matcher(trimmed).find() || !form.matches()) {
      return Optional.empty();
    }
    String scheme = form.group(1).toLowerCase(Locale.ROOT);
    String port = form.group(3) == null ? "" : form.group(3);
    boolean isDefault = port.isEmpty() || port.equals(scheme.equals("http") ? "80" : "443");
    String rest = form.group(4).replace('\\', '/').replace("\"", "%22").replace(" ", "%20");
    String tail = (isDefault ? "" : ":" + port) + (rest.startsWith("/") ? "" : "/") + rest;
    String host = form.group(2);
    return (host.startsWith("[")
            ? Optional.of(host.toLowerCase(Locale.ROOT))
            : HostName.ascii(host))
        .map(name -> scheme + "://" + name + tail)
        .filter(url -> url.length() <= LENGTH_MAX);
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
