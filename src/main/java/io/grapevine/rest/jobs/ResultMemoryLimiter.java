package io.grapevine.rest.jobs;

import io.grapevine.coordination.BatchResults;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits the memory of batch results that are being sent. The size of a block is known only after
 * it is read, so few blocks are read at once. Then a block counts until it is written. Slow clients
 * can delay others or make them fail, but cannot use more memory. Safe for use by many threads.
 */
final class ResultMemoryLimiter {
  private static final int READS_AT_ONCE = 2;
  private static final int UNIT = 1_024;

  private final Semaphore reads = new Semaphore(READS_AT_ONCE, true);
  private final Semaphore memory;
  private final int size;
  private final Duration waitMax;

  /**
   * @param bytes most bytes in memory; a larger block is sent alone
   * @param waitMax longest wait for memory
   */
  ResultMemoryLimiter(long bytes, Duration waitMax) {
    this.size = Math.toIntExact(Math.max(1, bytes / UNIT));
    this.memory = new Semaphore(size, true);
    this.waitMax = waitMax;
  }

  /**
   * Writes the next lines, if there are any now.
   *
   * @return number of bytes; empty at the end of the results
   * @throws ProblemException if other clients use all the memory for too long
   */
  Optional<Integer> writeNext(BatchResults results, OutputStream out)
      throws IOException, InterruptedException {
    enter(reads, 1);
    Optional<byte[]> block;
    int units = 0;
    try {
      block = results.next();
      int wanted = block.map(bytes -> Math.min(size, Math.ceilDiv(bytes.length, UNIT))).orElse(0);
      enter(memory, wanted);
      units = wanted;
    } finally {
      reads.release();
    }
    try {
      if (block.isPresent()) {
        out.write(block.get());
      }
      return block.map(bytes -> bytes.length);
    } finally {
      memory.release(units);
    }
  }

  private void enter(Semaphore gate, int permits) throws InterruptedException {
    if (!gate.tryAcquire(permits, waitMax.toMillis(), TimeUnit.MILLISECONDS)) {
      throw ProblemException.temporary(
          ProblemType.OVERLOADED, "This peer has no memory for more batch results. Retry later.");
    }
  }
}
