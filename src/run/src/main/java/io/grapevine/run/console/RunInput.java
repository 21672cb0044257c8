package io.grapevine.run.console;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.ChannelHandler;
import io.grapevine.run.channel.JobChannel;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The input of a run at its worker, and the handler of the channel {@code input}. Thread-safe.
 *
 * <p>The worker begins each channel with the number of bytes that it has accepted so far, in eight
 * bytes, and sends the new number after each piece. The client continues at the first number, and
 * may forget what the later ones confirm. The end of its direction is the end of the input. A new
 * channel replaces the previous one, whose connection may be dead without the worker knowing.
 *
 * <p>A byte counts as accepted when it is in the command's pipe, which outlives this process. The
 * counts are in a file, so a restarted peer neither repeats nor skips a byte. A pipe and a file
 * cannot be written atomically, so the file has a mark during each write to the pipe. A peer that
 * finds the mark after a crash gives the attempt up, and does not guess.
 *
 * <p>For a command that may be retried, a second file has a copy of the input, from which each new
 * start is fed before it gets further bytes from the client.
 */
public final class RunInput implements ChannelHandler, Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(RunInput.class);

  /** The name of the channel. */
  public static final String CHANNEL = "input";

  /** Most input that is kept for a retry, in bytes. */
  public static final long COPY_MAX = 64L << 20;

  private static final int PIECE = 64 << 10;
  private static final int STATE_SIZE = 2 * Long.BYTES + 1;
  private static final int ENDED = 1;
  private static final int WRITING = 2;

  /** The pipe to the present start of the command. */
  public interface Pipe {
    /** Writes without waiting, and returns the number of bytes that the pipe took. */
    int offer(byte[] bytes, int offset, int length);

    /** Waits until the pipe may have room, for about a second at most. */
    void awaitRoom();

    /** Lets the command read the end of its input. */
    void end();
  }

  private final Path folder;
  private final long copyMax;

  /** Null while no command runs. */
  private @Nullable Pipe pipe;

  private @Nullable JobChannel channel;
  private @Nullable RandomAccessFile stateFile;
  private @Nullable RandomAccessFile copy;

  /** Bytes that have come from the client. */
  private long accepted;

  /** Bytes that the present start has got; fewer while the copy is replayed. */
  private long fed;

  private long copied;
  private int starts;
  private boolean isEnded;
  private boolean isClosed;

  /**
   * @param copyMax bytes to keep for a retry; 0 if there will be none
   */
  public RunInput(Path folder, long copyMax) {
    this.folder = folder;
    this.copyMax = copyMax;
  }

  /** Records that a new start of the command has had no input yet. */
  public synchronized void rewind() throws IOException {
    openFiles();
    fed = 0;
    save(0);
  }

  /**
   * Continues with a command that an earlier process of the peer has started.
   *
   * @return false if it is unknown how much input the command has got
   */
  public synchronized boolean resume(Pipe to) throws IOException {
    Path saved = folder.resolve("input.state");
    ByteBuffer state =
        ByteBuffer.wrap(Files.exists(saved) ? Files.readAllBytes(saved) : new byte[0]);
    if (state.limit() != STATE_SIZE || (state.get(STATE_SIZE - 1) & WRITING) != 0) {
      return false;
    }
    accepted = state.getLong();
    fed = state.getLong();
    isEnded = (state.get() & ENDED) != 0;
    openFiles();
    start(to);
    return true;
  }

  private void openFiles() throws IOException {
    if (stateFile == null) {
      stateFile = new RandomAccessFile(folder.resolve("input.state").toFile(), "rw");
      if (copyMax > 0) {
        copy = new RandomAccessFile(folder.resolve("input.copy").toFile(), "rw");
        copied = Math.min(accepted, copy.length());
      }
    }
  }

  /** Begins to feed the command. */
  public synchronized void start(Pipe to) {
    pipe = to;
    int start = ++starts;
    if (fed < accepted) {
      Thread.ofPlatform().daemon().name("grapevine-input-replay").start(() -> replay(to, start));
    } else if (isEnded) {
      to.end();
    }
    notifyAll();
  }

  /** The command has ended. Further input waits for the next start. */
  public synchronized void pause() {
    pipe = null;
  }

  /** Whether another start would get all the input so far. */
  public synchronized boolean canReplay() {
    return copied == accepted;
  }

  private void replay(Pipe to, int start) {
    byte[] piece = new byte[PIECE];
    try {
      for (int count = 0; count >= 0; count = replayPiece(piece, start)) {
        to.awaitRoom();
      }
    } catch (IOException unreadable) {
      // The input never ends then, so the command cannot take a part for the whole.
      LOG.warn("The copy of the input of a run cannot be read", unreadable);
    }
  }

  /** Returns -1 when there is no more to do. */
  private synchronized int replayPiece(byte[] piece, int start) throws IOException {
    if (pipe == null || copy == null || start != starts) {
      return -1;
    }
    int length = (int) Math.min(piece.length, accepted - fed);
    copy.seek(fed);
    copy.readFully(piece, 0, length);
    save(WRITING);
    int count = pipe.offer(piece, 0, length);
    fed += count;
    save(0);
    if (fed < accepted) {
      return count;
    } else if (isEnded) {
      pipe.end();
    }
    notifyAll();
    return -1;
  }

  @Override
  public void serve(JobChannel from) throws IOException, InterruptedException {
    long position = takeOver(from);
    InputStream in = from.input();
    OutputStream out = from.output();
    byte[] piece = new byte[PIECE];
    for (int length = 0; length >= 0; length = in.read(piece)) {
      for (int done = 0; done < length; ) {
        Pipe to = awaitPipe(from);
        done += accept(from, piece, done, length - done);
        if (done < length) {
          to.awaitRoom();
        }
      }
      position += length;
      out.write(ByteBuffer.allocate(Long.BYTES).putLong(position).array());
    }
    end(from);
  }

  private synchronized long takeOver(JobChannel next) throws ChannelException {
    // Before that, a restarted peer does not know the count.
    if (starts == 0) {
      throw ChannelException.temporary("The command has not begun yet.");
    }
    if (channel != null) {
      channel.close();
    }
    channel = next;
    notifyAll();
    return accepted;
  }

  private synchronized Pipe awaitPipe(JobChannel from) throws IOException, InterruptedException {
    requireCurrent(from);
    if (isEnded) {
      throw new ChannelException("The input of the command has ended.");
    }
    while (pipe == null || fed < accepted) {
      wait();
      requireCurrent(from);
    }
    return pipe;
  }

  private void requireCurrent(JobChannel from) throws ChannelException {
    if (isClosed || !from.equals(channel)) {
      throw ChannelException.temporary("The command takes no more input from this channel.");
    }
  }

  private synchronized int accept(JobChannel from, byte[] bytes, int offset, int length)
      throws ChannelException {
    requireCurrent(from);
    if (pipe == null || fed < accepted) {
      return 0;
    }
    save(WRITING);
    int count = pipe.offer(bytes, offset, length);
    keep(bytes, offset, count);
    accepted += count;
    fed = accepted;
    save(0);
    return count;
  }

  private void keep(byte[] bytes, int offset, int length) {
    if (copy != null && copied == accepted && copied + length <= copyMax) {
      try {
        copy.seek(copied);
        copy.write(bytes, offset, length);
        copied += length;
      } catch (IOException full) {
        LOG.debug("The input of a run is not kept, so the run is not retried", full);
      }
    }
  }

  private synchronized void end(JobChannel from) throws ChannelException {
    requireCurrent(from);
    isEnded = true;
    save(0);
    if (pipe != null && fed == accepted) {
      pipe.end();
    }
  }

  /** Only a restart needs the counts, so the input goes on if they cannot be written. */
  private void save(int mark) {
    ByteBuffer state = ByteBuffer.allocate(STATE_SIZE).putLong(accepted).putLong(fed);
    try {
      if (stateFile != null) {
        stateFile.seek(0);
        stateFile.write(state.put((byte) (mark | (isEnded ? ENDED : 0))).array());
      }
    } catch (IOException full) {
      // With old counts, a restart would repeat input.
      boolean _ = folder.resolve("input.state").toFile().delete();
    }
  }

  /** Stops feeding the command, and does not end its input: a later peer may continue. */
  @Override
  public synchronized void close() {
    isClosed = true;
    pipe = null;
    notifyAll();
    try (var _ = stateFile;
        var _ = copy) {
      stateFile = null;
    } catch (IOException failed) {
      LOG.debug("A file of the input was not closed", failed);
    }
  }
}
