package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.work.http.HttpUrl;
import io.grapevine.work.http.Responses;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpHeaders;

/**
 * An HTTP response to a page request: either the page or a redirect. It can have any status code.
 *
 * @param address the URL that returned this response
 * @param headers the header values, keyed by case-insensitive name
 * @param body the decompressed body; empty for a redirect, and for anything that is not text
 */
record FetchedPage(HttpUrl address, int statusCode, Map<String, List<String>> headers, Body body) {
  private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);
  private static final Pattern HTML = Pattern.compile("(?i)(text/html|application/xhtml\\+xml)\\b");
  private static final Pattern OTHER_TEXT =
      Pattern.compile("(?i)text/|application/([\\w.-]+\\+)?(json|xml)\\b");
  private static final Pattern XML = Pattern.compile("(?i)\\w+/([\\w.-]+\\+)?xml\\b");
  private static final Pattern UNSUPPORTED_CODING =
      Pattern.compile("(?i)br|deflate|zstd|(x-)?compress|.*,.*");

  FetchedPage {
    Map<String, List<String>> byName = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    byName.putAll(headers);
    headers = byName;
  }

  /**
   * Reads a response.
   *
   * @param maxSize the maximum size of the body in bytes, both as sent and after decompression
   * @param readsAnyType whether to read the body even if its content type is not text
   * @throws IOException if the body breaks off, or cannot be decompressed
   */
  static FetchedPage read(
      HttpUrl address, ClassicHttpResponse response, int maxSize, boolean readsAnyType)
      throws IOException {
    Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (Header header : response.getHeaders()) {
      headers
          .computeIfAbsent(header.getName(), name -> new ArrayList<>())
          .add(header.getValue() == null ? "" : header.getValue().strip());
    }
    FetchedPage head = new FetchedPage(address, response.getCode(), headers, Body.EMPTY);
    boolean mayBeText =
        readsAnyType || head.isText() || head.header(HttpHeaders.CONTENT_TYPE).isEmpty();
    if (head.redirect().isPresent() || !mayBeText) {
      return head;
    }
    Body sent = Body.read(Responses.content(response), maxSize);
    String coding = sent.bytes().length == 0 ? "" : head.header(HttpHeaders.CONTENT_ENCODING);
    if (UNSUPPORTED_CODING.matcher(coding).matches()) {
      throw new IOException(
          "the body is compressed with %s, but only gzip was requested".formatted(coding));
    }
    // Browsers ignore an unknown coding too, such as "none".
    Body body = coding.matches("(?i)(x-)?gzip") ? sent.gunzip(maxSize) : sent;
    return new FetchedPage(address, response.getCode(), headers, body);
  }

  /** A response without a content type is treated as HTML if it starts with a tag. */
  boolean isHtml() {
    String type = header(HttpHeaders.CONTENT_TYPE);
    return type.isEmpty()
        ? new String(body.bytes(), UTF_8).replace("\uFEFF", "").stripLeading().startsWith("<")
        : HTML.matcher(type).lookingAt();
  }

  boolean isXml() {
    return XML.matcher(header(HttpHeaders.CONTENT_TYPE)).lookingAt();
  }

  boolean isText() {
    return isHtml() || OTHER_TEXT.matcher(header(HttpHeaders.CONTENT_TYPE)).lookingAt();
  }

  /** The value of a header, or all its values separated by commas; empty if it is missing. */
  String header(String name) {
    return String.join(", ", headers.getOrDefault(name, List.of()));
  }

  /** The target of a redirect; empty for other responses. */
  Optional<String> redirect() {
    return headers.getOrDefault(HttpHeaders.LOCATION, List.of()).stream()
        .filter(location -> REDIRECTS.contains(statusCode) && !location.isEmpty())
        .findFirst()
        .map(FetchedPage::decodeHeader);
  }

  /**
   * Reinterprets a header as UTF-8, after the HTTP client has decoded it as ISO 8859-1. If it is
   * not valid UTF-8, its non-ASCII bytes are percent-encoded.
   */
  private static String decodeHeader(String header) {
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
