package io.grapevine.work.http;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ConnectionClosedException;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParser;
import org.apache.hc.core5.http.io.SessionInputBuffer;
import org.apache.hc.core5.http.message.LineParser;

/**
 * Fails if the connection closes within the head of a response. The library takes that for the end
 * of the headers, so the response would look like a success with an empty body.
 */
final class ResponseHeadParser extends DefaultHttpResponseParser {
  ResponseHeadParser(Http1Config config, LineParser lines) {
    super(config, lines, null);
  }

  @Override
  public ClassicHttpResponse parse(SessionInputBuffer buffer, InputStream connection)
      throws IOException, HttpException {
    return super.parse(
        buffer,
        new FilterInputStream(connection) {
          @Override
          public int read(byte[] target, int offset, int length) throws IOException {
            int count = super.read(target, offset, length);
            if (count < 0) {
              throw new ConnectionClosedException(
                  "the connection closed before the end of the headers");
            }
            return count;
          }
        });
  }
}
