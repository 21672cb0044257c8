package io.grapevine.scraper.worker;

import io.grapevine.scraper.page.DocumentReader;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.HttpUrl;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.hc.core5.http.HttpRequest;
import org.jspecify.annotations.Nullable;

/**
 * What a client asks of {@code web-scrape}.
 *
 * @param headers the headers of the request, in place of the usual ones
 * @param maxBytes the maximum size in bytes of the page; the rest is cut off
 * @param render whether the scripts of the page run first
 */
record PageRequest(
    String url,
    @Nullable Map<String, String> headers,
    @Nullable Integer maxBytes,
    @Nullable Boolean render) {
  /** By default this gives the 50 MiB that a sitemap may have (sitemaps.org). */
  private static final int LARGEST_FACTOR = 10;

  /** A list is in memory several times while it is read, so it may have one part in so many. */
  private static final int HEAP_PARTS = 10;

  /** Headers that reveal nothing, in lower case. Others may be secret, such as cookies. */
  private static final Set<String> HEADERS_FOR_ALL_SITES =
      Set.of("user-agent", "accept", "accept-language");

  /** Headers that describe the connection, which is the worker's. */
  private static final Set<String> RESERVED =
      Set.of(
          "host",
          "connection",
          "keep-alive",
          "content-length",
          "transfer-encoding",
          "accept-encoding",
          "te",
          "trailer",
          "upgrade",
          "expect",
          "range");

  /** Whether it is a sitemap or feed that the usual limit has cut. Lists are cheaper to read. */
  boolean wantsMoreOf(FetchedPage page, ScrapeConfig config) {
    return maxBytes == null
        && page.truncated()
        && page.body().size() >= maxSize(config)
        && page.body().size() < forLargestList(config).maxSize(config)
        && DocumentReader.isList(page.body().array(), page.type());
  }

  /** The same request with room for the largest sitemap, as far as the heap has it. */
  PageRequest forLargestList(ScrapeConfig config) {
    long room = Runtime.getRuntime().maxMemory() / HEAP_PARTS;
    int size = (int) Math.min(room, (long) LARGEST_FACTOR * config.maxBodySize());
    return new PageRequest(url, headers, size, render);
  }

  int maxSize(ScrapeConfig config) {
    return maxBytes == null ? config.maxBodySize() : maxBytes;
  }

  /**
   * Sets the client's headers. After a redirect to another site the secret ones, such as cookies,
   * stay away.
   *
   * @throws WorkFailedException (permanent) if a header is not the client's to set
   */
  void setHeaders(HttpUrl target, HttpRequest request) {
    HttpUrl origin = HttpUrl.parse(url);
    boolean isSameSite =
        target.host().equals(origin.host())
            && (target.port() == origin.port() || (origin.port() == 80 && target.port() == 443));
    for (Map.Entry<String, String> header :
        Objects.requireNonNullElse(headers, Map.<String, String>of()).entrySet()) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      if (RESERVED.contains(name)) {
        throw WorkFailedException.badInput("headers: " + header.getKey() + " cannot be set");
      }
      if (isSameSite || HEADERS_FOR_ALL_SITES.contains(name)) {
        request.setHeader(header.getKey(), header.getValue());
      }
    }
  }
}
