package io.grapevine.run.console;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The order in which a command has written its two outputs. They take turns, beginning with stdout,
 * and this class has the offset at which each finished turn ended. For example, {@code [6, 9]}
 * means: 6 bytes of stdout, 9 bytes of stderr, and then stdout again. The stored form is these
 * offsets in eight bytes each, big-endian. Not thread-safe.
 */
public final class OutputOrder {
  /** Its name in the folder of an attempt, and in the tree of a result. */
  public static final String FILE_NAME = "order";

  /** The stored form ends here, after 262 144 turns. What follows has no recorded order. */
  public static final int BYTES_MAX = 2 << 20;

  private long[] ends;
  private int count;

  /** The bytes of one output from a cursor up to an offset. */
  public record Turn(StandardStream stream, long end) {}

  /** Reads the stored form. Any bytes are safe: they change only the order, and lose no output. */
  public OutputOrder(byte[] stored) {
    count = Math.min(stored.length, BYTES_MAX) / Long.BYTES;
    ends = new long[count];
    ByteBuffer.wrap(stored).asLongBuffer().get(ends);
  }

  /** The output whose turn it is. */
  StandardStream current() {
    return streamOf(count);
  }

  private static StandardStream streamOf(int turn) {
    return turn % 2 == 0 ? StandardStream.STDOUT : StandardStream.STDERR;
  }

  /** Ends the current turn at this offset. Returns false if there is no room for more turns. */
  boolean endTurn(long end) {
    if (count == BYTES_MAX / Long.BYTES) {
      return false;
    }
    if (count == ends.length) {
      ends = Arrays.copyOf(ends, Math.max(16, 2 * count));
    }
    ends[count++] = end;
    return true;
  }

  /** Where the last finished turn of each output ended. */
  OutputCursor finished() {
    OutputCursor end = OutputCursor.START;
    for (int turn = Math.max(0, count - 2); turn < count; turn++) {
      end = end.with(streamOf(turn), ends[turn]);
    }
    return end;
  }

  byte[] toBytes() {
    ByteBuffer stored = ByteBuffer.allocate(count * Long.BYTES);
    stored.asLongBuffer().put(ends, 0, count);
    return stored.array();
  }

  public Reader reader() {
    return new Reader();
  }

  /** Walks through the turns for a cursor that only moves forward. */
  public final class Reader {
    private int turn;

    private Reader() {}

    /**
     * The next bytes for a cursor; null if it has all.
     *
     * @param sizes the present sizes of the outputs
     */
    public @Nullable Turn next(OutputCursor at, OutputCursor sizes) {
      for (; turn < count; turn++) {
        StandardStream stream = streamOf(turn);
        Turn unread = unread(at, stream, Math.min(ends[turn], sizes.offset(stream)));
        if (unread != null) {
          return unread;
        }
      }
      Turn last = unread(at, current(), sizes.offset(current()));
      return last != null ? last : unread(at, current().other(), sizes.offset(current().other()));
    }

    private static @Nullable Turn unread(OutputCursor at, StandardStream stream, long end) {
      return at.wants(stream) && at.offset(stream) < end ? new Turn(stream, end) : null;
    }
  }
}
