package io.grapevine.work.http;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.hc.client5.http.utils.DateUtils;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpEntity;

/** Utilities for reading HTTP response headers and size-limited bodies. */
public final class Responses {
  private static final Pattern SECONDS = Pattern.compile("[0-9]{1,9}");

  private Responses() {}

  /** The value of a header; empty if it is missing. */
  public static String header(ClassicHttpResponse response, String name) {
    Header header = response.getFirstHeader(name);
    return header == null || header.getValue() == null ? "" : header.getValue().strip();
  }

  /**
   * Reads the body; a missing one is empty.
   *
   * @throws BodyTooLargeException if the declared or actual length exceeds {@code maxSize}; at most
   *     one byte past the limit is read
   */
  public static byte[] body(ClassicHttpResponse response, int maxSize) throws IOException {
    HttpEntity body = response.getEntity();
    if (body != null && body.getContentLength() > maxSize) {
      throw new BodyTooLargeException(maxSize);
    }
    InputStream content = content(response);
    byte[] bytes = content.readNBytes(maxSize);
    if (bytes.length == maxSize && content.read() >= 0) {
      throw new BodyTooLargeException(maxSize);
    }
    return bytes;
  }

  /** Returns the body as a stream, which is empty if the response has no body. */
  public static InputStream content(ClassicHttpResponse response) throws IOException {
    HttpEntity body = response.getEntity();
    InputStream content = body == null ? null : body.getContent();
    return content == null ? InputStream.nullInputStream() : content;
  }

  /** Whether a response signals rate limiting: 429, or 503 with {@code Retry-After}. */
  public static boolean isLimit(int status, Optional<Duration> retryAfter) {
    return status == EndpointResponse.TOO_MANY_REQUESTS
        || (status == 503 && retryAfter.isPresent());
  }

  /**
   * The delay requested by a {@code Retry-After} header (RFC 9110 section 10.2.3), never negative;
   * empty if it is missing or unreadable.
   *
   * @param date the {@code Date} header, or empty; an absolute {@code Retry-After} is measured from
   *     this date to compensate for clock skew
   */
  public static Optional<Duration> retryAfter(String value, String date, InstantSource clock) {
    if (SECONDS.matcher(value).matches()) {
      return Optional.of(Duration.ofSeconds(Long.parseLong(value)));
    }
    // Skip parsing in the common case of a missing header, because the parser would try three
    // formats.
    Instant until = value.isEmpty() ? null : DateUtils.parseStandardDate(value);
    if (until == null) {
      return Optional.empty();
    }
    Instant sent = DateUtils.parseStandardDate(date);
    Duration wait = Duration.between(sent == null ? clock.instant() : sent, until);
    return Optional.of(wait.isNegative() ? Duration.ZERO : wait);
  }
}
