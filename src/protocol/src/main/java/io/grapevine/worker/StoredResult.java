package io.grapevine.worker;

import io.grapevine.job.Usage;
import io.grapevine.job.data.Digest;
import java.time.Duration;
import java.time.Instant;

/**
 * Metadata of a result that the worker retains until it is acknowledged.
 *
 * @param digest the result's {@linkplain io.grapevine.job.Content#fingerprint fingerprint}
 * @param size the size of the result's database row in bytes, excluding files
 * @param since when the handler returned the result
 */
public record StoredResult(
    Assignment assignment, Digest digest, long size, Usage usage, Instant since) {

  /** Returns a copy whose timestamp is shifted by the given duration. */
  public StoredResult shifted(Duration by) {
    return new StoredResult(assignment, digest, size, usage, since.plus(by));
  }

  StoredResult notAfter(Instant latest) {
    return since.isAfter(latest) ? new StoredResult(assignment, digest, size, usage, latest) : this;
  }
}
