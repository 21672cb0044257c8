package io.grapevine.scraper;

import java.util.Arrays;
import java.util.Locale;
import org.apache.hc.core5.http.ContentLengthStrategy;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpHeaders;
import org.apache.hc.core5.http.HttpMessage;
import org.apache.hc.core5.http.ParseException;
import org.apache.hc.core5.http.message.BasicHeader;
import org.apache.hc.core5.http.message.BasicLineParser;
import org.apache.hc.core5.http.message.LazyLaxLineParser;
import org.apache.hc.core5.util.CharArrayBuffer;

/**
 * Parses response headers as leniently as browsers do, because many servers are tested only against
 * browsers. A line without a colon is ignored. If the length is unreadable, the body ends when the
 * connection closes.
 */
final class LenientParser extends BasicLineParser {
  /** Determines the length of a body by the same lenient rules. */
  static final ContentLengthStrategy LENGTH = LenientParser::length;

  @Override
  public Header parseHeader(CharArrayBuffer line) {
    try {
      return LazyLaxLineParser.INSTANCE.parseHeader(line);
    } catch (ParseException malformed) {
      return new BasicHeader("Malformed", "");
    }
  }

  private static long length(HttpMessage response) {
    Header coding = response.getFirstHeader(HttpHeaders.TRANSFER_ENCODING);
    if (coding != null && coding.getValue().toLowerCase(Locale.ROOT).contains("chunked")) {
      return ContentLengthStrategy.CHUNKED;
    }
    // If there are several lengths, use the largest, so that the body is not truncated.
    return Arrays.stream(response.getHeaders(HttpHeaders.CONTENT_LENGTH))
        .map(Header::getValue)
        .filter(length -> length.matches("[0-9]{1,18}"))
        .mapToLong(Long::parseLong)
        .max()
        .orElse(ContentLengthStrategy.UNDEFINED);
  }
}
