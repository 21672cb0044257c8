package io.grapevine.work.http;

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
 * Reads the headers of responses as browsers do, since servers are tested with them alone. A line
 * without a colon means nothing. The body ends with the connection if its length is unreadable.
 */
final class LenientParser extends BasicLineParser {
  /** Length of a body. */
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
    // Of several lengths the largest loses nothing.
    return Arrays.stream(response.getHeaders(HttpHeaders.CONTENT_LENGTH))
        .map(Header::getValue)
        .filter(length -> length.matches("[0-9]{1,18}"))
        .mapToLong(Long::parseLong)
        .max()
        .orElse(ContentLengthStrategy.UNDEFINED);
  }
}
