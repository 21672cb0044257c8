package io.grapevine.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Content;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.hc.core5.io.IOCallback;

/**
 * The method, the headers and the body of a call to the API. It can be sent more than once.
 *
 * @param body the parts of the body, which are sent one after another
 */
public record Request(String method, Map<String, String> headers, List<Part> body) {
  public static final Request GET = of("GET");

  /** A part of a body, whose writer writes exactly {@code size} bytes. */
  public record Part(long size, IOCallback<OutputStream> writer) {
    static Part of(String text) {
      byte[] bytes = text.getBytes(UTF_8);
      return new Part(bytes.length, out -> out.write(bytes));
    }
  }

  /** Returns a request without a body. */
  public static Request of(String method) {
    return new Request(method, Map.of(), List.of());
  }

  public static Request json(String method, String text) {
    return new Request(method, Map.of("Content-Type", Content.JSON), List.of(Part.of(text)));
  }

  public static Request post(String mediaType, byte[] body) {
    return post(mediaType, List.of(new Part(body.length, out -> out.write(body))));
  }

  static Request post(String mediaType, List<Part> body) {
    return new Request("POST", Map.of("Content-Type", mediaType), body);
  }

  /** Returns a copy in which a header has the given value. */
  public Request with(String header, String value) {
    Map<String, String> all = new HashMap<>(headers);
    all.put(header, value);
    return new Request(method, all, body);
  }

  long size() {
    return body.stream().mapToLong(Part::size).sum();
  }

  void writeBody(OutputStream out) throws IOException {
    for (Part part : body) {
      part.writer().execute(out);
    }
  }
}
