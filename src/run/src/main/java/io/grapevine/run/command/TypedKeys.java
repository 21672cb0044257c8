package io.grapevine.run.command;

import io.grapevine.run.socket.Session;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * The keys of a terminal, as the input of its run. Adding never blocks, so that Ctrl+C and the
 * escapes work although the command reads nothing. A terminal, too, drops what exceeds its buffer.
 */
final class TypedKeys {
  private static final int KEPT_MAX = 2 * InputSender.KEPT_MAX;

  // All guarded by this.
  private final Deque<byte[]> pieces = new ArrayDeque<>();
  private int size;
  private boolean isEnded;

  /** The offset of the first piece. After a restart of the peer, the worker knows it. */
  private long first = -1;

  synchronized void add(byte[] keys) {
    if (size + keys.length <= KEPT_MAX) {
      pieces.add(keys);
      size += keys.length;
      notifyAll();
    }
  }

  /** Ends the input after the keys that wait. */
  synchronized void end() {
    isEnded = true;
    notifyAll();
  }

  /** As {@link InputSender.Source#read}. */
  synchronized byte[] read(long offset, long keepFrom) throws IOException {
    first = first < 0 ? offset : first;
    while (!pieces.isEmpty() && first + pieces.getFirst().length <= keepFrom) {
      first += pieces.getFirst().length;
      size -= pieces.removeFirst().length;
    }
    try {
      while (offset >= first + size && !isEnded) {
        wait();
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The peer is stopping.");
    }
    if (offset < first) {
      throw new Session.InputException(
          "The command had to start again, and what you typed cannot be repeated.");
    }
    long start = first + size;
    for (byte[] piece : pieces.reversed()) {
      start -= piece.length;
      if (start <= offset) {
        return Arrays.copyOfRange(
            piece, (int) Math.min(offset - start, piece.length), piece.length);
      }
    }
    return new byte[0];
  }
}
