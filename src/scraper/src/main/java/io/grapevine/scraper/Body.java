package io.grapevine.scraper;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;

/**
 * The bytes of a page, up to a limit.
 *
 * @param bytes the content, which must not be changed
 * @param truncated whether reading stopped at the size limit
 */
@SuppressWarnings("ArrayRecordComponent") // Bodies are never compared.
record Body(byte[] bytes, boolean truncated) {
  static final Body EMPTY = new Body(new byte[0], false);

  /**
   * The maximum number of empty members in a gzip stream. The JDK recurses for each one, so too
   * many would overflow the stack.
   */
  private static final int MAX_EMPTY_GZIP_MEMBERS = 100;

  /**
   * Reads a stream until it ends or reaches {@code maxSize} bytes.
   *
   * @throws IOException if it breaks off before that
   */
  static Body read(InputStream in, int maxSize) throws IOException {
    return read(in, maxSize, /* isCut= */ false);
  }

  /**
   * @param isCut whether the size limit has cut the stream's source, so that it ends prematurely
   */
  private static Body read(InputStream in, int maxSize, boolean isCut) throws IOException {
    var kept = new ByteArrayOutputStream();
    byte[] buffer = new byte[16 << 10];
    try {
      for (int count; (count = in.read(buffer)) >= 0; ) {
        int fitting = Math.min(count, maxSize - kept.size());
        kept.write(buffer, 0, fitting);
        if (fitting < count) {
          return new Body(kept.toByteArray(), true);
        }
      }
    } catch (EOFException premature) {
      if (!isCut) {
        throw premature;
      }
    }
    return new Body(kept.toByteArray(), isCut);
  }

  /** Decompresses gzip (RFC 1952), with the same rules as {@link #read}. */
  Body gunzip(int maxSize) throws IOException {
    try (InputStream in =
        new GZIPInputStream(new ByteArrayInputStream(bytes)) {
          private int depth;

          @Override
          public int read(byte[] target, int offset, int length) throws IOException {
            if (++depth > MAX_EMPTY_GZIP_MEMBERS) {
              throw new IOException("the body has too many empty gzip members");
            }
            int count = super.read(target, offset, length);
            depth--;
            return count;
          }
        }) {
      return read(in, maxSize, truncated);
    }
  }
}
