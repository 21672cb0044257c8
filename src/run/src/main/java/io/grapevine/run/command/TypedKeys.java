package io.grapevine.run.command;

import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;

/**
 * The keys that wait to be sent. Adding never blocks, so that Ctrl+C and the escapes work although
 * the command reads nothing. A terminal, too, drops what exceeds its buffer.
 */
final class TypedKeys extends InputStream {
  private static final int WAITING_BYTES_MAX = 4 << 20;

  // Guarded by this.
  private final ByteBuffer waiting = ByteBuffer.allocate(WAITING_BYTES_MAX);
  private boolean isEnded;

  synchronized void add(byte[] keys) {
    waiting.put(keys, 0, Math.min(keys.length, waiting.remaining()));
    notifyAll();
  }

  /** Ends the stream after the keys that wait. */
  synchronized void end() {
    isEnded = true;
    notifyAll();
  }

  @Override
  public int read() throws InterruptedIOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public synchronized int read(byte[] to, int offset, int length) throws InterruptedIOException {
    try {
      while (waiting.position() == 0 && !isEnded) {
        wait();
      }
    } catch (InterruptedException stopped) {
      throw new InterruptedIOException("The command was interrupted.");
    }
    if (waiting.position() == 0) {
      return -1;
    }
    int count = Math.min(length, waiting.position());
    waiting.flip().get(to, offset, count).compact();
    return count;
  }
}
