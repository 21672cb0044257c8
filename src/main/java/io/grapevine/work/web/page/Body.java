package io.grapevine.work.web.page;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * The bytes of a document.
 *
 * @param bytes must not be changed
 * @param truncated whether more bytes should follow: the stream broke, or is longer than its limit
 */
@SuppressWarnings("ArrayRecordComponent") // Neither compared nor kept.
public record Body(byte[] bytes, boolean truncated) {
  private static final int CHUNK_SIZE = 8 << 10;

  /**
   * Reads a stream up to a limit. Browsers show what came before a connection broke; so does this.
   *
   * @throws IOException if the stream breaks before its first byte
   */
  public static Body read(InputStream in, int sizeMax) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    byte[] chunk = new byte[CHUNK_SIZE];
    boolean hasMore = true;
    try {
      while (hasMore && bytes.size() < sizeMax) {
        int count = in.read(chunk, 0, Math.min(chunk.length, sizeMax - bytes.size()));
        hasMore = count >= 0;
        bytes.write(chunk, 0, Math.max(count, 0));
      }
      hasMore = hasMore && in.read() >= 0;
    } catch (IOException broken) {
      if (bytes.size() == 0) {
        throw broken;
      }
    }
    return new Body(bytes.toByteArray(), hasMore);
  }
}
