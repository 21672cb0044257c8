package io.grapevine.work.http;

import io.grapevine.job.WorkType;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A work type that an HTTP endpoint implements.
 *
 * @param url the URL to which payloads are posted
 * @param headers the headers that each request carries, such as API keys
 * @param payloadSchema the JSON Schema (draft 2020-12) of the payload, as text; {@code true} allows
 *     any JSON
 * @param enforcesSchema false if the endpoint checks its payloads itself
 * @param example a valid payload; null if there is none
 * @param concurrency the number of concurrent jobs; 0 to let the worker find the best number
 */
public record HttpEndpoint(
    WorkType type,
    HttpUrl url,
    Map<String, String> headers,
    String description,
    String payloadSchema,
    boolean enforcesSchema,
    @Nullable String example,
    int concurrency) {

  private static final Pattern HEADER_NAME = Pattern.compile("[!#$%&'*+.^_`|~0-9A-Za-z-]+");
  private static final Pattern HEADER_VALUE = Pattern.compile("[\\x20-\\x7e\\t]*");

  /** Headers that the HTTP client sets itself, and that cannot be configured. */
  private static final Set<String> OWN_HEADERS =
      Set.of("connection", "content-length", "content-type", "host", "transfer-encoding");

  /**
   * @throws IllegalArgumentException with a user-facing message if a value is invalid; the message
   *     never contains a header value
   */
  public HttpEndpoint {
    headers = Map.copyOf(headers);
    headers.forEach(
        (name, value) -> {
          if (!HEADER_NAME.matcher(name).matches() || !HEADER_VALUE.matcher(value).matches()) {
            throw new IllegalArgumentException(
                "the header '%s' of %s has characters that HTTP does not allow"
                    .formatted(name.replaceAll("\\p{Cntrl}", "?"), type));
          }
          if (OWN_HEADERS.contains(name.toLowerCase(Locale.ROOT))) {
            throw new IllegalArgumentException(
                "the header %s of %s cannot be set; the worker sets it automatically"
                    .formatted(name, type));
          }
        });
    if (concurrency < 0) {
      throw new IllegalArgumentException("the endpoint of " + type + " has a negative concurrency");
    }
  }

  /** Omits the headers, which may be secrets. */
  @Override
  public String toString() {
    return "the endpoint of " + type;
  }
}
