package io.grapevine.limits;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits the memory of large texts that have to be parsed on the heap. A caller reserves what it
 * will need, and waits while others have it. Safe for use by many threads.
 */
public final class HeapBudget {
  /** A quarter of the heap. All peers of a process share it, as they share the heap. */
  public static final HeapBudget PROCESS =
      new HeapBudget(Runtime.getRuntime().maxMemory() / 4, Duration.ofSeconds(20));

  private static final int UNIT = 1_024;

  private final int units;
  private final Semaphore free;
  private final Duration waitMax;

  /** Memory that is reserved. Close it once. */
  public interface Reserved extends AutoCloseable {
    @Override
    void close();
  }

  /** The memory is not available. The message is for clients. */
  public static final class NoMemoryException extends RuntimeException {
    private final boolean isTemporary;

    NoMemoryException(String message, boolean isTemporary) {
      super(message);
      this.isTemporary = isTemporary;
    }

    /** Whether others have the memory; otherwise the heap is too small. */
    public boolean isTemporary() {
      return isTemporary;
    }
  }

  /**
   * @param waitMax longest wait for memory that others have
   */
  public HeapBudget(long bytes, Duration waitMax) {
    this.units = Math.clamp(bytes / UNIT, 1, Integer.MAX_VALUE);
    // Not fair: a large request that waits would hold up the small ones that fit.
    this.free = new Semaphore(units);
    this.waitMax = waitMax;
  }

  /**
   * Reserves memory for a text of unlimited size.
   *
   * @throws NoMemoryException if it is more than the budget, or as {@link #reserveAtMost}
   */
  public Reserved reserve(long bytes) {
    if (bytes / UNIT > units) {
      throw new NoMemoryException(
          ("Parsing this needs %d MB of memory, and this peer has %d MB for it, a quarter of its"
                  + " heap. Send less at once, or give the peer more memory.")
              .formatted(bytes >> 20, units / UNIT),
          false);
    }
    return reserveAtMost(bytes);
  }

  /**
   * Reserves memory for a text whose size has a limit already. If the estimate is more than the
   * budget, the caller gets all of it.
   *
   * @throws NoMemoryException if the wait is too long, or the thread is interrupted
   */
  public Reserved reserveAtMost(long bytes) {
    int wanted = Math.clamp(bytes / UNIT, 0, units);
    try {
      if (free.tryAcquire(wanted)
          || free.tryAcquire(wanted, waitMax.toMillis(), TimeUnit.MILLISECONDS)) {
        return () -> free.release(wanted);
      }
    } catch (InterruptedException _) {
      // The caller stops, and gets the same answer.
    }
    throw new NoMemoryException(
        "This peer parses too many large texts at once. Retry later or use another peer.", true);
  }

  /** Reserves as {@link #reserveAtMost} does, and waits as long as it takes. */
  public Reserved await(long bytes) throws InterruptedException {
    int wanted = Math.clamp(bytes / UNIT, 0, units);
    if (!free.tryAcquire(wanted)) {
      free.acquire(wanted);
    }
    return () -> free.release(wanted);
  }
}
