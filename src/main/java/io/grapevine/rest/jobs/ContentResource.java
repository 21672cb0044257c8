package io.grapevine.rest.jobs;

import io.grapevine.job.Bytes;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.io.FilterInputStream;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.springframework.core.io.AbstractResource;

/**
 * The body of a response with a payload or a result. A slow client keeps only one piece of it in
 * memory.
 */
final class ContentResource extends AbstractResource {
  private static final Duration WAIT_MAX = Duration.ofSeconds(10);

  private final Bytes bytes;
  private final Semaphore readers;

  /**
   * @param readers a permit for each body that is being read
   */
  ContentResource(Bytes bytes, Semaphore readers) {
    this.bytes = bytes;
    this.readers = readers;
  }

  @Override
  public long contentLength() {
    return bytes.size();
  }

  @Override
  public String getDescription() {
    return "content of a job";
  }

  /**
   * @throws ProblemException if too many others read results for too long
   */
  @Override
  public InputStream getInputStream() {
    boolean entered = false;
    try {
      entered = readers.tryAcquire(WAIT_MAX.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
    if (!entered) {
      throw ProblemException.temporary(
          ProblemType.OVERLOADED, "Too many clients read results. Retry later.");
    }
    return new FilterInputStream(bytes.stream()) {
      private boolean closed;

      @Override
      public void close() {
        if (!closed) {
          closed = true;
          readers.release();
        }
      }
    };
  }
}
