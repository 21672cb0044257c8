package io.grapevine.scraper.page;

import io.airlift.compress.zstd.ZstdInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.brotli.dec.BrotliInputStream;

/**
 * Undoes the codings that a {@code Content-Encoding} header names (RFC 9110 section 8.4): gzip,
 * deflate, br (RFC 7932) and zstd (RFC 8878). Servers announce codings that they do not use, so a
 * body that is readable text as it is stays as it is, and an unknown coding changes nothing. Text
 * in a gzip file, such as a sitemap, is unpacked too.
 */
public final class ContentCodings {
  /** More are an attempt to cost time. */
  private static final int MAX_CODINGS = 4;

  private ContentCodings() {}

  /**
   * Decodes a body.
   *
   * @param codings the value of the header; empty if there is none
   * @param maxSize the maximum size in bytes of the result, and of each step before it
   * @throws IOException if it is not what the header announces, and no text either
   */
  public static Body decode(Body sent, String codings, int maxSize) throws IOException {
    List<String> names = Arrays.asList(codings.toLowerCase(Locale.ROOT).split(","));
    if (names.size() > MAX_CODINGS) {
      throw new IOException("the body has more than " + MAX_CODINGS + " content codings");
    }
    Body body = sent;
    for (String name : names.reversed()) {
      Body decoded = decode(body.bytes(), name.strip(), maxSize);
      body = new Body(decoded.bytes(), decoded.truncated() || body.truncated());
    }
    if (Inflation.isGzip(body.bytes())) {
      Body file = Inflation.inflate(body.bytes(), maxSize);
      return MediaType.isBinary(file.bytes()) ? body : file;
    }
    return body;
  }

  private static Body decode(byte[] body, String coding, int maxSize) throws IOException {
    Body decoded =
        switch (coding) {
          case "gzip", "x-gzip", "deflate" -> Inflation.inflate(body, maxSize);
          case "br" -> read(() -> new BrotliInputStream(new ByteArrayInputStream(body)), maxSize);
          case "zstd" -> read(() -> new ZstdInputStream(new ByteArrayInputStream(body)), maxSize);
          default -> new Body(body, false);
        };
    if (!decoded.truncated()) {
      return decoded;
    }
    if (!MediaType.isBinary(body)) {
      return new Body(body, false);
    }
    if (decoded.bytes().length == 0) {
      throw new IOException("the body is not the " + coding + " that its header announces");
    }
    return decoded;
  }

  private static Body read(Callable<InputStream> decompressor, int maxSize) {
    try (InputStream in = decompressor.call()) {
      return Body.read(in, maxSize);
    } catch (Exception broken) {
      return new Body(new byte[0], true);
    }
  }
}
