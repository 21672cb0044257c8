package io.grapevine.libp2p.transport;

import io.grapevine.libp2p.yamux.YamuxStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A blocking stream over a {@link MuxConnection}. One thread may read while another writes. All
 * state is in the Yamux session, under the lock of the connection.
 */
public final class MuxStream {
  /** The default read and write timeout. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  private final MuxConnection connection;
  private final ReentrantLock lock;
  private final YamuxStream yamux;
  private final Condition readable;
  private final Condition writeable;
  private final InputStream input = new Input();
  private final OutputStream output = new Output();
  private volatile long readTimeoutNanos = DEFAULT_TIMEOUT.toNanos();
  private volatile long writeTimeoutNanos = DEFAULT_TIMEOUT.toNanos();

  private volatile Runnable onEnd = () -> {};
  private boolean ended;

  /**
   * The timer that wakes a waiting reader; completing it with false stops it. See {@link
   * #awaitInput}.
   */
  private @Nullable CompletableFuture<Boolean> readTimer;

  /** When that timer expires, in nanoseconds of the monotonic clock. */
  private long readTimerDeadline;

  /**
   * The deadline for the remote to close its side, in nanoseconds of the monotonic clock. Set by
   * {@link #close}.
   */
  long closeDeadline;

  MuxStream(MuxConnection connection, ReentrantLock lock, YamuxStream yamux) {
    this.connection = connection;
    this.lock = lock;
    this.yamux = yamux;
    this.readable = lock.newCondition();
    this.writeable = lock.newCondition();
  }

  /** The connection that carries the stream. */
  public MuxConnection connection() {
    return connection;
  }

  public InputStream input() {
    return input;
  }

  /** Returns the output stream. Closing it is equivalent to {@link #closeWrite}. */
  public OutputStream output() {
    return output;
  }

  /** Sets how long a read may block. The default is 30 seconds. */
  public void readTimeout(Duration timeout) {
    readTimeoutNanos = timeout.toNanos();
  }

  /** Sets how long a write may block. The default is 30 seconds. */
  public void writeTimeout(Duration timeout) {
    writeTimeoutNanos = timeout.toNanos();
  }

  /**
   * Sets a short callback to run once both directions are closed. It runs immediately if they
   * already are.
   */
  public void onEnd(Runnable action) {
    boolean already;
    lock.lock();
    try {
      already = ended;
      onEnd = action;
    } finally {
      lock.unlock();
    }
    if (already) {
      action.run();
    }
  }

  /** Records that both directions have ended; called with the lock held. */
  void markEnded() {
    ended = true;
    stopReadTimer();
    wakeReader();
    wakeWriter();
  }

  /** Runs the {@code onEnd} callback. Called without the lock. */
  void informOwner() {
    onEnd.run();
  }

  /** Accepts an inbound stream. */
  public void accept() {
    connection.change(yamux::accept);
  }

  /** Flushes and closes the write side. */
  public void closeWrite() throws IOException {
    connection.change(
        () -> {
          requireNotReset();
          yamux.finish();
        });
  }

  /** Aborts both directions immediately. */
  public void reset() {
    connection.change(
        () -> {
          yamux.reset();
          connection.forget(yamux);
        });
  }

  /**
   * Closes the write side and discards further input. The connection resets the stream if the
   * remote does not close its side in time.
   */
  public void close() {
    connection.change(
        () -> {
          yamux.finish();
          yamux.discardInput();
          if (!yamux.remoteFinished() && !yamux.isReset()) {
            connection.awaitEnd(this);
          }
          wakeReader();
          wakeWriter();
        });
  }

  private int read(byte[] target, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    lock.lock();
    try {
      long left = readTimeoutNanos;
      while (true) {
        int count = yamux.read(target, offset, length);
        if (count > 0) {
          connection.wakeWriter();
          return count;
        }
        if (!yamux.endedInOrder()) {
          requireNotReset();
        }
        if (count == YamuxStream.END) {
          return -1;
        }
        // Flush before blocking, because the remote may need the buffered output before it can
        // reply.
        yamux.flush();
        connection.wakeWriter();
        left = awaitInput(left);
      }
    } finally {
      connection.release();
    }
  }

  private void write(byte[] source, int offset, int length) throws IOException {
    lock.lock();
    try {
      long left = writeTimeoutNanos;
      int position = offset;
      int end = offset + length;
      while (position < end) {
        requireNotReset();
        if (yamux.finishing()) {
          throw new SocketException("stream is closed for writing");
        }
        int count = yamux.write(source, position, end - position);
        position += count;
        if (position < end) {
          connection.wakeWriter();
          left = count > 0 ? writeTimeoutNanos : left;
          left = awaitWritable(left);
        }
      }
    } finally {
      connection.release();
    }
  }

  /**
   * Waits for input, and returns the nanoseconds that are left. It may return early.
   *
   * <p>A timed wait on a virtual thread wakes the JDK's timer thread twice, to schedule the timeout
   * and to cancel it. Almost no read times out, so the stream keeps one timer across its reads
   * instead, and replaces it only if a read has an earlier deadline.
   */
  @SuppressWarnings("WaitNotInLoop") // the caller loops
  private long awaitInput(long nanos) throws IOException {
    if (nanos <= 0) {
      throw new SocketTimeoutException("read timed out");
    }
    long now = System.nanoTime();
    CompletableFuture<Boolean> timer = readTimer;
    if (timer == null || timer.isDone() || readTimerDeadline - now > nanos) {
      timer = startReadTimer(now, nanos);
    }
    try {
      // A timer that expires after this check needs the lock to signal, so the signal is not lost.
      if (!timer.isDone()) {
        readable.await();
      }
    } catch (InterruptedException e) {
      throw Sockets.interrupted(e);
    }
    return nanos - (System.nanoTime() - now);
  }

  private CompletableFuture<Boolean> startReadTimer(long now, long nanos) {
    stopReadTimer();
    CompletableFuture<Boolean> timer = new CompletableFuture<>();
    var _ = timer.thenAccept(this::readTimerEnded);
    readTimer = timer.completeOnTimeout(true, nanos, TimeUnit.NANOSECONDS);
    readTimerDeadline = now + nanos;
    return timer;
  }

  private void stopReadTimer() {
    if (readTimer != null) {
      readTimer.complete(false);
    }
  }

  private void readTimerEnded(boolean hasExpired) {
    if (hasExpired) {
      lock.lock();
      try {
        wakeReader();
      } finally {
        lock.unlock();
      }
    }
  }

  @SuppressWarnings("WaitNotInLoop") // the caller loops
  private long awaitWritable(long nanos) throws IOException {
    if (nanos <= 0) {
      throw new SocketTimeoutException("write timed out");
    }
    try {
      return writeable.awaitNanos(nanos);
    } catch (InterruptedException e) {
      throw Sockets.interrupted(e);
    }
  }

  private void requireNotReset() throws SocketException {
    if (yamux.isReset()) {
      throw new SocketException("stream was reset");
    }
  }

  YamuxStream yamux() {
    return yamux;
  }

  void wakeReader() {
    readable.signalAll();
  }

  void wakeWriter() {
    writeable.signalAll();
  }

  @Override
  public String toString() {
    return yamux + " of " + connection;
  }

  private final class Input extends InputStream {
    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return MuxStream.this.read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, target.length);
      return MuxStream.this.read(target, offset, length);
    }

    @Override
    public int available() {
      lock.lock();
      try {
        return yamux.available();
      } finally {
        lock.unlock();
      }
    }
  }

  private final class Output extends OutputStream {
    @Override
    public void write(int value) throws IOException {
      MuxStream.this.write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, source.length);
      MuxStream.this.write(source, offset, length);
    }

    @Override
    public void flush() throws IOException {
      connection.change(
          () -> {
            requireNotReset();
            yamux.flush();
          });
    }

    @Override
    public void close() throws IOException {
      closeWrite();
    }
  }
}
