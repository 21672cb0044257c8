package io.grapevine.storage.sql;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Log lines for failing writes: one when they begin to fail and one when they succeed again. Near a
 * full disk small writes succeed between large ones that fail, so the second line needs a while
 * without a failure.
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
   * Writes failed because the store does not work.
   *
   * @param nanos the current time in nanoseconds
   * @return the line to log, if any
   */
  @Nullable String failed(int writes, String why, long nanos) {
    boolean isNews = !isFailing || (hasSucceeded && isQuiet(nanos));
    failures = isNews ? writes : failures + writes;
    failedAt = nanos;
    hasSucceeded = false;
    isFailing = true;
    return isNews ? "Writes fail: " + why : null;
  }

  /** Records a successful write, and returns the line to log if the store has recovered. */
  @Nullable String written(long nanos) {
    hasSucceeded = true;
    if (!isFailing || !isQuiet(nanos)) {
      return null;
    }
    isFailing = false;
    return "The store %s works again, after %s failed writes".formatted(store, failures);
  }

  private boolean isQuiet(long nanos) {
    return nanos - failedAt >= QUIET.toNanos();
  }
}
