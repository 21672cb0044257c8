package io.grapevine.cli.common;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * A progress bar for transfers of at least 1 MB, drawn on stderr if that is a terminal. Closing the
 * bar erases it.
 */
public final class ProgressBar implements AutoCloseable {
  private static final int MEGABYTE = 1_000_000;

  private final Terminal terminal;
  private final String verb;
  private long total;
  private long done;
  private int shown = -1;

  public ProgressBar(Terminal terminal, String verb) {
    this.terminal = terminal;
    this.verb = verb;
  }

  /** Increases the expected total size of the transfer. */
  public synchronized void expect(long bytes) {
    total += bytes;
  }

  /** Returns a stream that advances the bar with each block that is read. */
  public InputStream track(InputStream source) {
    return new FilterInputStream(source) {
      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        int count = in.read(target, offset, length);
        advance(Math.max(0, count));
        return count;
      }
    };
  }

  private synchronized void advance(int bytes) {
    done += bytes;
    int percent = Math.clamp(100 * done / Math.max(1, total), 0, 100);
    if (terminal.showsProgress() && total >= MEGABYTE && percent != shown) {
      shown = percent;
      String bar = "#".repeat(percent / 4);
      terminal.err().printf("\r%s [%-25s] %3s%% of %s MB", verb, bar, percent, total / MEGABYTE);
    }
  }

  @Override
  public synchronized void close() {
    if (shown >= 0) {
      terminal.err().print("\r\033[K");
    }
  }
}
