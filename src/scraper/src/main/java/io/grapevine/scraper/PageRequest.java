package io.grapevine.scraper;

import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.HttpUrl;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.hc.core5.http.HttpRequest;
import org.jspecify.annotations.Nullable;

/**
 * The payload of a {@code web-scrape} job.
 *
 * @param headers request headers, which override the defaults
 * @param maxBytes the maximum page size in bytes; a longer page is truncated
 */
record PageRequest(String url, @Nullable Map<String, String> headers, @Nullable Integer maxBytes) {
  /**
   * Lower-case names of the headers that are safe to send to any site. Other headers, such as
   * cookies, may contain secrets.
   */
  private static final Set<String> HEADERS_FOR_ALL_SITES =
      Set.of("user-agent", "accept", "accept-language");

  /** Headers that control the connection or transfer, which clients may not set. */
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

  int maxSize(ScrapeConfig config) {
    return maxBytes == null ? config.maxBodySize() : maxBytes;
  }

  /**
   * Sets the client's headers. Headers that may contain secrets, such as cookies, are not sent
   * after a redirect to another site.
   *
   * @throws WorkFailedException (permanent) if a header is reserved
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
