package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.work.WorkFailedException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderMalfunctionError;
import java.nio.charset.CoderResult;
import java.nio.charset.CodingErrorAction;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.hc.core5.http.HttpHeaders;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;

/**
 * Turns the bytes of a page into text, as browsers do (WHATWG HTML, section 13.2.3).
 *
 * <p>A byte order mark decides first, and then the Content-Type header. Otherwise the page is read
 * tentatively, as UTF-8 if it is valid UTF-8 and as windows-1252 if it is not. If its markup then
 * turns out to declare another encoding, it is read again.
 */
final class PageDecoder {
  private static final String LABEL = "\\s*=\\s*[\"']?\\s*(\\w[\\w.:-]{0,50})";
  private static final Pattern CHARSET = Pattern.compile("(?i)charset" + LABEL);
  private static final Pattern XML_DECLARATION =
      Pattern.compile("\\s*<\\?xml\\s[^>]{0,200}?encoding" + LABEL);

  private final FetchedPage page;
  private final byte[] bytes;

  PageDecoder(FetchedPage page) {
    this.page = page;
    this.bytes = page.body().bytes();
  }

  /**
   * Decodes a body that is not HTML.
   *
   * @throws WorkFailedException if it is in an unknown encoding
   */
  String text() {
    return decode(
        certain().orElseGet(() -> declared(page.isXml() ? xmlLabel(decode(UTF_8)) : List.of())));
  }

  /**
   * Decodes and parses HTML.
   *
   * @throws WorkFailedException if it is in an unknown encoding
   */
  Document html(Function<String, Document> parser) {
    Optional<Charset> certain = certain();
    String text = decode(certain.orElseGet(this::tentative));
    Document document = parser.apply(text);
    if (certain.isPresent()) {
      return document;
    }
    List<String> labels = new ArrayList<>();
    for (Element meta : document.select("meta[charset], meta[http-equiv=content-type]")) {
      labels.addAll(
          labelIn(
              meta.hasAttr("charset") ? "charset=" + meta.attr("charset") : meta.attr("content")));
    }
    labels.addAll(page.isXml() ? 0 : labels.size(), xmlLabel(text));
    String declared = decode(declared(labels));
    if (declared.equals(text)) {
      return document;
    }
    document.empty(); // The memory that is reserved for a page holds only one tree.
    return parser.apply(declared);
  }

  private Optional<Charset> certain() {
    return Stream.of(UTF_8, UTF_16BE, UTF_16LE)
        .filter(this::hasByteOrderMark)
        .findFirst()
        .or(() -> firstKnown(headerLabel()));
  }

  private boolean hasByteOrderMark(Charset unicode) {
    byte[] mark = "\uFEFF".getBytes(unicode);
    return Arrays.equals(mark, Arrays.copyOf(bytes, mark.length));
  }

  /** Returns the first known encoding among the labels in the markup, or else the tentative one. */
  private Charset declared(List<String> labels) {
    Optional<Charset> known = firstKnown(labels);
    if (known.isPresent()) {
      // The label was readable as ASCII, so the page cannot be in an encoding such as UTF-16.
      return new String("<meta".getBytes(UTF_8), known.get()).equals("<meta") ? known.get() : UTF_8;
    }
    List<String> unknown = labels.isEmpty() ? headerLabel() : labels;
    if (!unknown.isEmpty() && !isUtf8()) {
      throw WorkFailedException.permanent(
          "%s declares the unknown charset %s and is not UTF-8, so its text cannot be read"
              .formatted(page.address(), unknown.getFirst()));
    }
    return tentative();
  }

  private Charset tentative() {
    return isUtf8() ? UTF_8 : Encodings.forLabel("windows-1252").orElseThrow();
  }

  private boolean isUtf8() {
    return !decode(UTF_8.newDecoder(), _ -> {}).isError();
  }

  private String decode(Charset charset) {
    StringBuilder text = new StringBuilder();
    try {
      var _ =
          decode(
              charset
                  .newDecoder()
                  .onMalformedInput(CodingErrorAction.REPLACE)
                  .onUnmappableCharacter(CodingErrorAction.REPLACE),
              text::append);
    } catch (CoderMalfunctionError malformed) {
      // ICU's stateful decoders throw for some invalid escape sequences.
      throw WorkFailedException.permanent(
              "%s is not valid %s, so its text cannot be read".formatted(page.address(), charset))
          .causedBy(malformed);
    }
    return text.substring(!text.isEmpty() && text.charAt(0) == '\uFEFF' ? 1 : 0);
  }

  /** Ignores an incomplete last character if the size limit has cut it. */
  private CoderResult decode(CharsetDecoder decoder, Consumer<CharBuffer> text) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer out = CharBuffer.allocate(8 << 10);
    CoderResult result;
    do {
      result = decoder.decode(in, out.clear(), !page.body().truncated());
      text.accept(out.flip());
    } while (result.isOverflow());
    return result;
  }

  private static Optional<Charset> firstKnown(List<String> labels) {
    return labels.stream().flatMap(label -> Encodings.forLabel(label).stream()).findFirst();
  }

  private List<String> headerLabel() {
    return labelIn(page.header(HttpHeaders.CONTENT_TYPE));
  }

  private static List<String> labelIn(String contentType) {
    Matcher label = CHARSET.matcher(contentType);
    return label.find() ? List.of(label.group(1)) : List.of();
  }

  private static List<String> xmlLabel(String text) {
    Matcher label = XML_DECLARATION.matcher(text);
    return label.lookingAt() ? List.of(label.group(1)) : List.of();
  }
}
