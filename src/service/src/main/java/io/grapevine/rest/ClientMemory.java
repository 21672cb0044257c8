package io.grapevine.rest;

import io.grapevine.limits.HeapBudget.NoMemoryException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Limits the memory used by request and response bodies, and gives each client a share of it. A
 * slow client holds its buffers for a long time, so without a limit it could starve jobs and other
 * clients of memory.
 *
 * <p>The share is a dynamic threshold (Choudhury and Hahne, 1998): a client may hold no more memory
 * than remains free. So one client gets half of the budget, and two busy clients get a third each.
 * A client with only one body in flight may use all free memory, and no body is charged more than
 * half of the budget. This class is thread-safe.
 */
public final class ClientMemory {
  /** The budget shared by all peers in this process: a sixteenth of the maximum heap. */
  public static final ClientMemory OF_PROCESS =
      new ClientMemory(Runtime.getRuntime().maxMemory() / 16, Duration.ofSeconds(20));

  /**
   * The first bytes of each body are exempt, so that slow clients never block health probes and
   * small jobs.
   */
  private static final int UNCOUNTED = 8 << 10;

  private final long maxBody;
  private final Duration maxWait;
  private final Map<String, Long> reserved = new HashMap<>();
  private long free;

  /**
   * @param maxWait the maximum time that {@link #await} blocks
   */
  public ClientMemory(long bytes, Duration maxWait) {
    this.free = bytes;
    this.maxBody = bytes / 2;
    this.maxWait = maxWait;
  }

  /** Opens an empty reservation for a request or response body of the given client. */
  public Body open(String client) {
    return new Body(client);
  }

  /**
   * Reserves memory for a body of known size, and waits for it if necessary.
   *
   * @throws NoMemoryException if the wait times out, or the thread is interrupted
   */
  public synchronized Body await(String client, long bytes) {
    Body body = new Body(client);
    long deadline = System.nanoTime() + maxWait.toNanos();
    try {
      while (!body.tryGrowTo(bytes)) {
        long left = deadline - System.nanoTime();
        if (left <= 0) {
          throw NoMemoryException.busy();
        }
        TimeUnit.NANOSECONDS.timedWait(this, left);
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw NoMemoryException.busy();
    }
    return body;
  }

  /** The memory reservation for one body. It cannot grow once it is closed. */
  public final class Body implements AutoCloseable {
    private final String client;
    private long size;
    private boolean isClosed;

    private Body(String client) {
      this.client = client;
    }

    /**
     * Grows the reservation to the given number of bytes. This never blocks, because partly read
     * bodies that wait for each other's memory could deadlock. A body that cannot grow is closed at
     * once, so of several that compete, the last one gets the memory.
     *
     * @throws NoMemoryException if the client has used up its share, or the budget is exhausted
     */
    public Body growTo(long bytes) {
      if (bytes > UNCOUNTED) {
        synchronized (ClientMemory.this) {
          if (!tryGrowTo(bytes)) {
            close();
            throw NoMemoryException.busy();
          }
        }
      }
      return this;
    }

    private boolean tryGrowTo(long bytes) {
      if (bytes <= UNCOUNTED) {
        return true;
      }
      synchronized (ClientMemory.this) {
        long more = Math.min(bytes - UNCOUNTED, maxBody) - size;
        if (more <= 0) {
          return true;
        }
        long ofClient = reserved.getOrDefault(client, 0L);
        long mustStayFree = ofClient == size ? 0 : ofClient + more;
        if (isClosed || free - more < mustStayFree) {
          return false;
        }
        reserved.put(client, ofClient + more);
        free -= more;
        size += more;
        return true;
      }
    }

    @Override
    public void close() {
      synchronized (ClientMemory.this) {
        isClosed = true;
        if (size > 0) {
          reserved.computeIfPresent(client, (_, all) -> all == size ? null : all - size);
          free += size;
          size = 0;
          ClientMemory.this.notifyAll();
        }
      }
    }
  }
}
