package io.grapevine.rest.jobs;

import io.grapevine.job.ContentRange;
import io.grapevine.job.JobId;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.springframework.core.io.AbstractResource;

/**
 * The body of a response with a payload or a result. It is read from the journal in parts while the
 * client reads, so a slow client keeps only one part in memory.
 */
final class ContentResource extends AbstractResource {
  /** Most bytes that are read at once. */
  static final int PART_SIZE = 128 * 1024;

  private static final Duration WAIT_MAX = Duration.ofSeconds(10);

  /** Reads a part from the journal. */
  interface Source {
    Optional<ContentRange> read(JobId job, int from, int most);
  }

  private final Source source;
  private final JobId job;
  private final int size;
  private final Semaphore readers;

  /**
   * @param readers a permit for each body that is being read
   */
  ContentResource(Source source, JobId job, int size, Semaphore readers) {
    this.source = source;
    this.job = job;
    this.size = size;
    this.readers = readers;
  }

  @Override
  public long contentLength() {
    return size;
  }

  @Override
  public String getDescription() {
    return "content of job " + job;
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
    return new Parts();
  }

  /** Reads one part after the other. */
  private final class Parts extends InputStream {
    private InputStream part = InputStream.nullInputStream();
    private int next;
    private boolean closed;

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      if (part.available() == 0 && next < size) {
        byte[] bytes =
            source
                .read(job, next, PART_SIZE)
                .map(ContentRange::bytes)
                .orElseThrow(() -> new IOException("the job was deleted while it was read"))
                .array();
        next += bytes.length;
        part = new ByteArrayInputStream(bytes);
      }
      return part.read(target, offset, length);
    }

    /** Skips without reading, for clients that ask for a range. */
    @Override
    public long skip(long count) throws IOException {
      long skipped = part.skip(count);
      int further = Math.clamp(count - skipped, 0, size - next);
      next += further;
      return skipped + further;
    }

    @Override
    public void close() {
      if (!closed) {
        closed = true;
        readers.release();
      }
    }
  }
}
