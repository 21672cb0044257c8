package io.grapevine.scraper.worker;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.data.Bytes;
import io.grapevine.scraper.page.Body;
import io.grapevine.scraper.page.ContentCodings;
import io.grapevine.scraper.page.MediaType;
import io.grapevine.scraper.page.Refresh;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.HttpUrl;
import io.grapevine.work.http.Responses;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpHeaders;
import org.jspecify.annotations.Nullable;

/**
 * The response of a target: a page, or a redirect to one. Any status is valid: a page that says
 * "not found" is a page.
 *
 * @param address the URL that answered
 * @param headers the values of each header, by its name in any case
 * @param body the decompressed body; empty for a redirect, and for media, which are not downloaded
 * @param truncated whether a part of the body is missing
 * @param sentCharset the character set in which the site sent the page, if a browser has rewritten
 *     it
 */
record FetchedPage(
    HttpUrl address,
    int statusCode,
    Map<String, List<String>> headers,
    Bytes body,
    boolean truncated,
    @Nullable Charset sentCharset) {
  private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);

  FetchedPage {
    Map<String, List<String>> byName = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    byName.putAll(headers);
    headers = byName;
  }

  /** A response as the site sent it. */
  FetchedPage(
      HttpUrl address,
      int statusCode,
      Map<String, List<String>> headers,
      Bytes body,
      boolean truncated) {
    this(address, statusCode, headers, body, truncated, null);
  }

  /**
   * Reads a response.
   *
   * @param maxSize the maximum size in bytes of the body, as sent and after decompression; the rest
   *     is cut off
   * @param larger a function that may give another limit for a page that was cut off
   * @throws IOException if the connection breaks before the body begins, or the body is encoded in
   *     another way than its header says
   */
  static FetchedPage read(
      HttpUrl address, ClassicHttpResponse response, int maxSize, ToIntFunction<FetchedPage> larger)
      throws IOException {
    Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (Header header : response.getHeaders()) {
      headers
          .computeIfAbsent(header.getName(), name -> new ArrayList<>())
          .add(header.getValue() == null ? "" : header.getValue().strip());
    }
    FetchedPage head =
        new FetchedPage(address, response.getCode(), headers, Bytes.wrap(new byte[0]), false);
    if (head.redirect().isPresent() || head.type().isMedia()) {
      return head;
    }
    PushbackInputStream in = new PushbackInputStream(Responses.content(response));
    Body sent = Body.readStart(in, maxSize);
    FetchedPage page = head.with(sent, maxSize);
    int limit = larger.applyAsInt(page);
    if (limit <= maxSize) {
      return page;
    }
    InputStream all = new SequenceInputStream(new ByteArrayInputStream(sent.bytes()), in);
    return head.with(Body.read(all, limit), limit);
  }

  private FetchedPage with(Body sent, int maxSize) throws IOException {
    Body read = ContentCodings.decode(sent, header(HttpHeaders.CONTENT_ENCODING), maxSize);
    return new FetchedPage(
        address, statusCode, headers, Bytes.wrap(read.bytes()), read.truncated());
  }

  /** Whether a browser would run its scripts, and it is no refusal or error. */
  boolean hasScripts() {
    return statusCode / 100 == 2
        && body.size() > 0
        && Set.of("", "text/html", "application/xhtml+xml").contains(type().essence());
  }

  /** Size of the body; the announced one if it was not downloaded. */
  long size() {
    String announced = header(HttpHeaders.CONTENT_LENGTH);
    return body.size() == 0 && type().isMedia() && announced.matches("[0-9]{1,18}")
        ? Long.parseLong(announced)
        : body.size();
  }

  /** The value of a header, or all of them separated by commas; empty if it is missing. */
  String header(String name) {
    return String.join(", ", headers.getOrDefault(name, List.of()));
  }

  /** The announced type. */
  MediaType type() {
    return MediaType.parse(header(HttpHeaders.CONTENT_TYPE));
  }

  /** Where a redirect leads; otherwise empty. */
  Optional<String> redirect() {
    return headers.getOrDefault(HttpHeaders.LOCATION, List.of()).stream()
        .filter(location -> REDIRECTS.contains(statusCode) && !location.isEmpty())
        .findFirst()
        .map(FetchedPage::sentText);
  }

  /** The other page that replaces this one by a {@link Refresh}, if there is one. */
  Optional<HttpUrl> refresh() {
    String header = sentText(header("Refresh"));
    Optional<String> target =
        Refresh.target(header, body.array(), type(), address.toString(), statusCode / 100 == 2);
    try {
      return target.map(address::resolve).filter(url -> !url.equals(address));
    } catch (WorkFailedException noPage) {
      return Optional.empty();
    }
  }

  /** The text of a header whose bytes were read as ISO 8859-1. Other bytes than UTF-8 are kept. */
  private static String sentText(String header) {
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(header.getBytes(ISO_8859_1))).toString();
    } catch (CharacterCodingException otherBytes) {
      return header
          .chars()
          .mapToObj(unit -> (unit < 0x80 ? "%c" : "%%%02X").formatted(unit))
          .collect(Collectors.joining());
    }
  }
}
