package io.grapevine.scraper.page;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of a document.
 *
 * @param bytes the content, which must not be changed
 * @param truncated whether more bytes should follow: the stream broke, or is longer than its limit
 */
@SuppressWarnings("ArrayRecordComponent") // Neither compared nor kept.
public record Body(byte[] bytes, boolean truncated) {
  /**
   * Reads a stream up to a limit. Browsers show what came before a connection broke; so does this.
   *
   * @throws IOException if the stream breaks before its first byte
   */
  public static Body read(InputStream in, int maxSize) throws IOException {
    return readStart(new PushbackInputStream(in), maxSize);
  }

  /** As {@link #read}, and leaves all further bytes in the stream. */
  public static Body readStart(PushbackInputStream in, int maxSize) throws IOException {
    UntilBroken patient = new UntilBroken(in);
    // A growing array would take more than three times the size of the body.
    byte[] bytes = patient.readNBytes(maxSize);
    byte[] next = patient.readNBytes(1);
    in.unread(next);
    if (patient.broken != null && bytes.length == 0) {
      throw patient.broken;
    }
    return new Body(bytes, next.length > 0 || patient.broken != null);
  }

  /** Ends where its stream ends or breaks. */
  private static final class UntilBroken extends FilterInputStream {
    private boolean isOver;
    private @Nullable IOException broken;

    UntilBroken(InputStream in) {
      super(in);
    }

    @Override
    public int read(byte[] target, int offset, int length) {
      if (length == 0) {
        return 0;
      }
      int count = -1;
      try {
        count = isOver ? -1 : in.read(target, offset, length);
      } catch (IOException cause) {
        broken = cause;
      }
      isOver = count < 0;
      return count;
    }
  }
}
