package io.grapevine.worker;

import io.grapevine.job.Usage;
import io.grapevine.job.data.Digest;
import java.time.Duration;
import java.time.Instant;

/**
 * Describes a result that is kept.
 *
 * @param digest the result's {@linkplain io.grapevine.job.Content#fingerprint fingerprint}
 * @param size the bytes of its row, which has no files
 * @param since when the handler returned it
 */
public record StoredResult(
    Assignment assignment, Digest digest, long size, Usage usage, Instant since) {

  /** The same result by a clock that is ahead by this much. */
  public StoredResult shifted(Duration by) {
    return new StoredResult(assignment, digest, size, usage, since.plus(by));
  }

  StoredResult notAfter(Instant latest) {
    return since.isAfter(latest) ? new StoredResult(assignment, digest, size, usage, latest) : this;
  }
}
