package io.grapevine.storage.sql;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Limits the logging of write failures to one line when the failures begin and one on recovery. On
 * a nearly full disk, small writes succeed while large ones fail, so recovery is logged only after
 * a period without failures.
 */
final class WriteFailureLog {
  /** Time without a failure before the recovery is logged. */
  static final Duration QUIET = Duration.ofSeconds(3);

  private final String store;
  private boolean isFailing;
  private boolean hasSucceeded;
  private long failedAt;
  private long failures;

  /**
   * @param store the name of the store in messages for the operator
   */
  WriteFailureLog(String store) {
    this.store = store;
  }

  /**
   * Records writes that failed because the store is unavailable.
   *
   * @param nanos the current time in nanoseconds
   * @return the line to log, if any
   */
  @Nullable String failed(int writes, String why, long nanos) {
    boolean isNewOutage = !isFailing || (hasSucceeded && isQuiet(nanos));
    failures = isNewOutage ? writes : failures + writes;
    failedAt = nanos;
    hasSucceeded = false;
    isFailing = true;
    return isNewOutage ? "Writes are failing: " + why : null;
  }

  /** Records a successful write, and returns the line to log if the store has recovered. */
  @Nullable String written(long nanos) {
    hasSucceeded = true;
    if (!isFailing || !isQuiet(nanos)) {
      return null;
    }
    isFailing = false;
    return "The store %s is working again, after %s failed writes".formatted(store, failures);
  }

  private boolean isQuiet(long nanos) {
    return nanos - failedAt >= QUIET.toNanos();
  }
}
