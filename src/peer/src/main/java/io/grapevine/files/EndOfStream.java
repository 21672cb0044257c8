package io.grapevine.files;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** An input stream that runs an action once, when its reader has reached the end. */
public final class EndOfStream extends FilterInputStream {
  private Runnable action;

  public EndOfStream(InputStream stream, Runnable action) {
    super(stream);
    this.action = action;
  }

  @Override
  public int read() throws IOException {
    return noticeEnd(super.read());
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    return noticeEnd(super.read(buffer, offset, length));
  }

  /** A reader that skips bytes has not read the stream whole, so the action never runs. */
  @Override
  public long skip(long bytes) throws IOException {
    action = () -> {};
    return super.skip(bytes);
  }

  private int noticeEnd(int result) {
    if (result < 0) {
      action.run();
      action = () -> {};
    }
    return result;
  }
}
