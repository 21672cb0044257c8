package io.grapevine.scraper.worker;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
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
 */
@JsonIgnoreProperties("render") // The schema still accepts false for it.
record PageRequest(String url, @Nullable Map<String, String> headers, @Nullable Integer maxBytes) {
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

  int maxSize(ScrapeConfig config) {
    return maxBytes == null ? config.maxBodySize() : maxBytes;
  }

  /**
   * Sets the client's headers. Those that may be secret, such as cookies, are not sent after a
   * redirect to another site.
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
