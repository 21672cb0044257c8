package io.grapevine.work.runner;

import io.grapevine.coordination.Consoles;
import io.grapevine.coordination.Consoles.Input;
import io.grapevine.coordination.Consoles.Intake;
import io.grapevine.work.Console;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The standard streams of one run. Followers read its files, so a slow one holds nothing up. */
final class RunConsole {
  private static final long POLL_MAX_MILLIS = 50;
  private static final long SILENCE_MILLIS = 1000;

  /** A pipe takes so many bytes whole or not at all. */
  private static final int ATOMIC_WRITE = 4096;

  private final CountDownLatch ended;
  private final Set<Follower> followers = ConcurrentHashMap.newKeySet();
  private final Map<Boolean, Long> discarded = new HashMap<>();
  private volatile @Nullable Console console;

  /** Held from the check of a piece of input until it is written. It guards the next fields. */
  private final Semaphore turn = new Semaphore(1);

  /** Bytes of input so far. Unknown at first, since the peer may have been restarted. */
  private long written = -1;

  private boolean isInputClosed;

  /**
   * @param ended opens when the run is over
   */
  RunConsole(CountDownLatch ended) {
    this.ended = ended;
  }

  void attach(Console streams) {
    console = streams;
  }

  Consoles.Output read(boolean isError, long offset, boolean follow) {
    Follower follower = new Follower(isError, offset, follow);
    followers.add(follower);
    return follower;
  }

  synchronized long discard(Path output, long end) {
    Console streams = console;
    boolean isError = streams != null && output.equals(streams.stderr());
    long allowed = end;
    for (Follower follower : followers) {
      allowed = follower.isError == isError ? Math.min(allowed, follower.position) : allowed;
    }
    discarded.merge(isError, allowed, Math::max);
    return allowed;
  }

  private synchronized boolean isDiscarded(boolean isError, long position) {
    return position >= Console.KEPT_BYTES && position < discarded.getOrDefault(isError, 0L);
  }

  Intake write(Input input) throws InterruptedIOException {
    Console streams = console;
    if (streams == null) {
      return Intake.LATER;
    }
    OutputStream stdin = streams.stdin();
    if (stdin == null) {
      return Intake.CLOSED;
    }
    if (!awaitTurn()) {
      return Intake.LATER;
    }
    Path count = streams.stdout().resolveSibling(streams.stdout().getFileName() + ".input");
    written = written < 0 ? countIn(count) : written;
    long start = input.offset() == Input.APPEND ? written : input.offset();
    long end = start + input.bytes().length;
    if (!isInputClosed && start <= written) {
      // A write to a pipe can block for ever, and a virtual thread would keep its carrier.
      Thread.ofPlatform().daemon().start(() -> feed(stdin, input, start, count));
      if (input.offset() == Input.APPEND) {
        return Intake.ACCEPTED;
      }
      // The sender keeps the bytes until all are written, so a restart of this peer loses none.
      if (!awaitTurn()) {
        return Intake.LATER;
      }
    }
    boolean isWritten = end <= written;
    turn.release();
    return isWritten ? Intake.ACCEPTED : Intake.CLOSED;
  }

  private boolean awaitTurn() throws InterruptedIOException {
    return await(() -> turn.tryAcquire(SILENCE_MILLIS, TimeUnit.MILLISECONDS));
  }

  private static long countIn(Path count) {
    try (RandomAccessFile file = new RandomAccessFile(count.toFile(), "r")) {
      return file.readLong();
    } catch (IOException none) {
      return 0;
    }
  }

  private void feed(OutputStream stdin, Input input, long start, Path count) {
    try {
      while (written < start + input.bytes().length) {
        int from = (int) (written - start);
        int length = Math.min(ATOMIC_WRITE, input.bytes().length - from);
        stdin.write(input.bytes(), from, length);
        stdin.flush();
        written += length;
        saveCount(count);
      }
      if (input.isLast()) {
        isInputClosed = true;
        stdin.close();
      }
    } catch (IOException notRead) {
      isInputClosed = true;
    } finally {
      turn.release();
    }
  }

  /** Only a restart needs the count, so the input goes on if the disk is full. */
  private void saveCount(Path count) {
    try (RandomAccessFile file = new RandomAccessFile(count.toFile(), "rw")) {
      file.write(ByteBuffer.allocate(Long.BYTES).putLong(written).array());
    } catch (IOException full) {
      // With an old count, a restart would repeat input.
      boolean _ = count.toFile().delete();
    }
  }

  private interface Wait {
    boolean isMet() throws InterruptedException;
  }

  private static boolean await(Wait wait) throws InterruptedIOException {
    try {
      return wait.isMet();
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  /** Keeps its file open, so it reads to the end even if the run has deleted the file. */
  private final class Follower implements Consoles.Output {
    private final boolean isError;
    private final boolean follows;
    private volatile long position;
    private long end = Long.MAX_VALUE;
    private @Nullable RandomAccessFile file;

    Follower(boolean isError, long offset, boolean follows) {
      this.isError = isError;
      this.position = offset;
      this.follows = follows;
    }

    @Override
    public int read(byte[] buffer) throws IOException {
      for (long waited = 0; waited < SILENCE_MILLIS; ) {
        boolean isLast = !follows || ended.getCount() == 0;
        int count = readPresent(buffer);
        if (count > 0 || isLast) {
          return count;
        }
        long pause = Math.clamp(waited, 2, POLL_MAX_MILLIS);
        var _ = await(() -> ended.await(pause, TimeUnit.MILLISECONDS));
        waited += pause;
      }
      return 0;
    }

    private int readPresent(byte[] buffer) throws IOException {
      Console streams = console;
      if (file == null && streams != null) {
        file = new RandomAccessFile((isError ? streams.stderr() : streams.stdout()).toFile(), "r");
        end = follows ? end : file.length();
      }
      if (file == null || position >= Math.min(end, file.length())) {
        return -1;
      }
      long start = position;
      if (isDiscarded(isError, start)) {
        throw new IOException("this part of the output was discarded");
      }
      long stop = start < Console.KEPT_BYTES ? Math.min(end, Console.KEPT_BYTES) : end;
      file.seek(start);
      int count = file.read(buffer, 0, (int) Math.min(buffer.length, stop - start));
      position = start + Math.max(0, count);
      return count;
    }

    @Override
    public void close() throws IOException {
      followers.remove(this);
      if (file != null) {
        file.close();
      }
    }
  }
}
