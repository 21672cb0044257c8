package io.grapevine.limits;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits the total size of large objects on the heap. A caller reserves the memory that it will
 * need, and waits if the budget is exhausted. All peers in a process share the budgets, as they
 * share the heap. Thread-safe.
 */
public final class HeapBudget {
  /** The budget for parsing documents: a quarter of the maximum heap size. */
  public static final HeapBudget PARSING = ofHeap(4);

  /**
   * The number of bytes at the start of each request body that are exempt from the budget, so that
   * small bodies are never rejected.
   */
  private static final int FREE = 8 << 10;

  private static final int UNIT = 1_024;

  private final int units;
  private final Semaphore free;
  private final Duration maxWait;

  /** Thrown when the requested memory is not available. The message is suitable for clients. */
  public static final class NoMemoryException extends RuntimeException {
    private final boolean isTemporary;

    NoMemoryException(String message, boolean isTemporary) {
      super(message);
      this.isTemporary = isTemporary;
    }

    /** Creates the exception for a budget that is temporarily exhausted. */
    public static NoMemoryException busy() {
      return new NoMemoryException(
          "This peer is low on memory. Retry later or use another peer.", true);
    }

    /**
     * Whether a retry may succeed once other callers release memory. If not, the heap is too small.
     */
    public boolean isTemporary() {
      return isTemporary;
    }
  }

  /**
   * @param maxWait how long a caller waits for memory to be released
   */
  public HeapBudget(long bytes, Duration maxWait) {
    this.units = Math.clamp(bytes / UNIT, 1, Integer.MAX_VALUE);
    // The semaphore is unfair, because a large waiting request would otherwise block small ones
    // that fit.
    this.free = new Semaphore(units);
    this.maxWait = maxWait;
  }

  /** Creates a budget of {@code 1/parts} of the maximum heap size. */
  public static HeapBudget ofHeap(int parts) {
    return new HeapBudget(Runtime.getRuntime().maxMemory() / parts, Duration.ofSeconds(20));
  }

  /**
   * Reserves memory for input whose size is not otherwise limited.
   *
   * @throws NoMemoryException if the request exceeds the entire budget, or for the same reasons as
   *     {@link #reserveAtMost}
   */
  public Reserved reserve(long bytes) {
    if (bytes / UNIT > units) {
      throw new NoMemoryException(
          ("Parsing this input needs %s MB of memory, but this peer has only %s MB for parsing."
                  + " Send less data per request, or give the peer more memory.")
              .formatted(bytes >> 20, units / UNIT),
          false);
    }
    return reserveAtMost(bytes);
  }

  /**
   * Reserves memory for input whose size is already limited. If the request exceeds the budget, the
   * entire budget is reserved.
   *
   * @throws NoMemoryException if the wait times out, or the thread is interrupted
   */
  public Reserved reserveAtMost(long bytes) {
    int wanted = Math.clamp(bytes / UNIT, 0, units);
    try {
      if (free.tryAcquire(wanted)
          || free.tryAcquire(wanted, maxWait.toMillis(), TimeUnit.MILLISECONDS)) {
        return new Reserved(wanted);
      }
    } catch (InterruptedException _) {
      // An interrupted caller gets the same exception as one that timed out.
    }
    throw NoMemoryException.busy();
  }

  private int spare(long bytes) {
    return bytes > 1 << 20 ? units / 4 : 0;
  }

  /** Like {@link #reserveAtMost}, but waits without a timeout. */
  public Reserved await(long bytes) throws InterruptedException {
    int wanted = Math.clamp(bytes / UNIT, 0, units);
    if (!free.tryAcquire(wanted)) {
      free.acquire(wanted);
    }
    return new Reserved(wanted);
  }

  /** A memory reservation, which is released on close. Thread-safe. */
  public final class Reserved implements AutoCloseable {
    private int reserved;
    private boolean isClosed;

    private Reserved(int reserved) {
      this.reserved = reserved;
    }

    /**
     * Grows the reservation to the size of a request body. This never waits, because requests that
     * each hold part of the budget could deadlock waiting for more. A body above 1 MiB must leave a
     * quarter of the budget free for smaller ones.
     *
     * @return false if the budget is exhausted or the reservation is closed
     */
    public synchronized boolean tryGrowTo(long bytes) {
      int spare = spare(bytes);
      int wanted = Math.max(reserved, Math.clamp((bytes - FREE) / UNIT, 0, units - spare));
      if (isClosed || !free.tryAcquire(wanted - reserved + spare)) {
        return false;
      }
      free.release(spare);
      reserved = wanted;
      return true;
    }

    @Override
    public synchronized void close() {
      isClosed = true;
      free.release(reserved);
      reserved = 0;
    }
  }
}
