package io.grapevine.jvmlibp2p;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Blocks a writer while too much of its data is still buffered in the library. The library applies
 * no backpressure itself: it accepts every write, and resets the stream when its buffer overflows.
 */
final class SendGate {
  static final Duration WAIT_DEFAULT = Duration.ofSeconds(30);

  private final int maxBytes;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private int inFlight;
  private boolean broken;
  private boolean ending;
  private @Nullable Runnable whenEmpty;
  private volatile Duration wait = WAIT_DEFAULT;

  /** Creates a gate that blocks writers while {@code maxBytes} or more are in flight. */
  SendGate(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  void writeTimeout(Duration timeout) {
    wait = timeout;
  }

  /**
   * Blocks until the data in flight is below the limit, and then adds the given number of bytes.
   */
  void acquire(int bytes) throws IOException {
    lock.lock();
    try {
      awaitCapacity();
      if (ending) {
        throw new IOException("the stream is closed for writing");
      }
      inFlight += bytes;
    } finally {
      lock.unlock();
    }
  }

  /** Records that the given number of bytes has been written to the socket. */
  void release(int bytes) {
    Runnable next = null;
    lock.lock();
    try {
      // Clamp at zero, because the bytes of the protocol negotiation are reported but never
      // acquired.
      inFlight = Math.max(0, inFlight - bytes);
      if (inFlight == 0) {
        next = whenEmpty;
        whenEmpty = null;
      }
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    if (next != null) {
      next.run();
    }
  }

  /** Rejects further writes, and runs the action once all data has been written to the socket. */
  void end(Runnable action) {
    boolean now;
    lock.lock();
    try {
      if (ending || broken) {
        return;
      }
      ending = true;
      now = inFlight == 0;
      if (!now) {
        whenEmpty = action;
      }
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    if (now) {
      action.run();
    }
  }

  /** Marks the stream as broken, so that blocked and future writes fail. */
  void fail() {
    lock.lock();
    try {
      broken = true;
      whenEmpty = null;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private void awaitCapacity() throws IOException {
    long left = wait.toNanos();
    try {
      while (inFlight >= maxBytes && !broken && !ending) {
        if (left <= 0) {
          throw new SocketTimeoutException("write timed out after " + wait);
        }
        left = changed.awaitNanos(left);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      InterruptedIOException translated = new InterruptedIOException("interrupted while writing");
      translated.initCause(interrupted);
      throw translated;
    }
    if (broken) {
      throw new SocketException("the stream was reset");
    }
  }
}
