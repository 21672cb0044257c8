package io.grapevine.worker;

import io.grapevine.job.Failure;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Digest;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Describes a result that is kept.
 *
 * @param size in bytes
 * @param since when the handler returned it
 * @param failure that the result reports; absent if the work has succeeded
 */
public record StoredResult(
    Assignment assignment,
    Digest digest,
    long size,
    Usage usage,
    Instant since,
    @Nullable Failure failure) {
  /** Describes the result of work that has succeeded. */
  public StoredResult(Assignment assignment, Digest digest, long size, Usage usage, Instant since) {
    this(assignment, digest, size, usage, since, null);
  }

  StoredResult notAfter(Instant latest) {
    return since.isAfter(latest)
        ? new StoredResult(assignment, digest, size, usage, latest, failure)
        : this;
  }
}
