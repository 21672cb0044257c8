package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.coordination.channel.JobChannel;
import io.grapevine.run.console.RunInput;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the input of this process over channels, as {@link RunInput} describes. It keeps each byte
 * until the worker has confirmed it, so the next channel can continue where the last one broke. It
 * also keeps a small input as a whole, for a command that starts again on another machine.
 */
final class InputSender {
  private static final int PIECE_MAX = 60 << 10;

  /** Unconfirmed bytes at which this stops reading. It fills 100 MB/s at a round trip of 40 ms. */
  private static final int WINDOW = 4 << 20;

  /** Input up to this size is kept as a whole. */
  static final int KEPT_MAX = 16 << 20;

  private final InputStream from;
  private final boolean isTerminal;
  private final int keptMax;
  private final BooleanSupplier mayRepeat;

  // Guarded by this.
  private final NavigableMap<Long, byte[]> pieces = new TreeMap<>();
  private long read;
  private long confirmed;
  private boolean isAtEnd;
  private @Nullable IOException failure;
  private @Nullable Thread reader;

  /** The worker asks for bytes that this sender does not have. */
  static final class InputLostException extends CommandException {
    private static final long serialVersionUID = 1L;

    InputLostException(String message) {
      super(message);
    }
  }

  InputSender(InputStream from, int keptMax) {
    this(from, false, keptMax, () -> true);
  }

  /**
   * @param isTerminal whether a failed read is a hang-up, which ends the input in order
   * @param mayRepeat false once the input has keys that were typed at a terminal
   */
  InputSender(InputStream from, boolean isTerminal, int keptMax, BooleanSupplier mayRepeat) {
    this.isTerminal = isTerminal;
    this.mayRepeat = mayRepeat;
    this.from = from;
    this.keptMax = keptMax;
  }

  /** Returns when the worker has confirmed the end of the input. */
  void send(JobChannel channel) throws IOException {
    InputStream confirmations = channel.input();
    long start = readOffset(confirmations);
    begin(start);
    Thread writer =
        Thread.ofPlatform().daemon().name("run-input").start(() -> write(channel, start));
    try {
      for (long offset = start; offset >= 0; offset = readOffset(confirmations)) {
        confirm(offset);
      }
    } catch (IOException broken) {
      requireReadable();
      throw broken;
    } finally {
      writer.interrupt();
    }
  }

  private synchronized void requireReadable() throws InputLostException {
    if (failure != null) {
      throw new InputLostException("Its input cannot be read: " + failure.getMessage());
    }
  }

  /** Returns -1 at the end. */
  private static long readOffset(InputStream in) throws IOException {
    byte[] number = in.readNBytes(Long.BYTES);
    return number.length < Long.BYTES ? -1 : ByteBuffer.wrap(number).getLong();
  }

  private synchronized void begin(long start) throws InputLostException {
    if (start < 0 || start > read) {
      throw new InputLostException("The command has got input from another client.");
    } else if (start < confirmed && !mayRepeat.getAsBoolean()) {
      throw new InputLostException(
          "The command had to start again, and your keys are not typed twice.");
    } else if (start < (pieces.isEmpty() ? read : pieces.firstKey())) {
      throw new InputLostException(
          "The command had to start again, and its input is too large to be sent twice. Put the"
              + " input into a file.");
    }
    if (reader == null) {
      reader = Thread.ofPlatform().daemon().name("run-input-reader").start(this::read);
    }
  }

  private synchronized void confirm(long offset) {
    confirmed = Math.min(offset, read);
    Long current = pieces.floorKey(confirmed);
    if (confirmed > keptMax && current != null) {
      pieces.headMap(current).clear();
    }
    notifyAll();
  }

  private void write(JobChannel channel, long start) {
    try {
      long offset = start;
      for (var piece = awaitPiece(offset); piece != null; piece = awaitPiece(offset)) {
        int skipped = (int) (offset - piece.getKey());
        channel.output().write(piece.getValue(), skipped, piece.getValue().length - skipped);
        offset += piece.getValue().length - skipped;
      }
      requireReadable();
      channel.closeWrite();
    } catch (InputLostException cut) {
      channel.close();
    } catch (IOException | InterruptedException ended) {
      // The reader of the confirmations meets the same error, and reports it.
    }
  }

  /** The piece with the byte at this offset; null at the end of the input. */
  private synchronized Map.@Nullable Entry<Long, byte[]> awaitPiece(long offset)
      throws IOException, InterruptedException {
    while (offset >= read && !isAtEnd) {
      wait();
    }
    Map.Entry<Long, byte[]> piece = pieces.floorEntry(offset);
    if (offset < read && piece == null) {
      throw new InterruptedIOException("another channel has sent these bytes");
    }
    return offset < read ? piece : null;
  }

  /** A read may block for ever, so it has a thread of its own. */
  private void read() {
    byte[] buffer = new byte[PIECE_MAX];
    try {
      for (int count = from.read(buffer); count >= 0; count = from.read(buffer)) {
        add(Arrays.copyOf(buffer, count));
      }
    } catch (IOException unreadable) {
      noteFailure(unreadable);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
    synchronized (this) {
      isAtEnd = true;
      notifyAll();
    }
  }

  /** An input that cannot be read from the start, as under {@code nohup}, counts as empty. */
  private synchronized void noteFailure(IOException unreadable) {
    failure = isTerminal || read == 0 ? null : unreadable;
  }

  private synchronized void add(byte[] piece) throws InterruptedException {
    if (piece.length > 0) {
      pieces.put(read, piece);
      read += piece.length;
      notifyAll();
    }
    while (read - confirmed >= WINDOW) {
      wait();
    }
  }
}
