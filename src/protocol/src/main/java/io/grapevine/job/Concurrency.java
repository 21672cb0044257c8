package io.grapevine.job;

import io.grapevine.job.data.WellFormedText;

/**
 * Limits how many jobs of one client with the same key are released at once, for example to one for
 * each customer. A job holds its key from its release to its outcome, also during a backoff.
 *
 * @param key a key of 1 to {@value #MAX_KEY_LENGTH} characters
 * @param limit the number of other jobs holding the key at which the job has to wait; 1 to {@value
 *     #MAX_LIMIT}
 */
public record Concurrency(String key, int limit) {
  public static final int MAX_KEY_LENGTH = 255;
  public static final int MAX_LIMIT = 1_000;

  /**
   * @throws IllegalArgumentException if a value is out of its range
   */
  public Concurrency {
    if (!isKey(key)) {
      throw new IllegalArgumentException(
          "a concurrency key has 1 to %s characters, and no NUL".formatted(MAX_KEY_LENGTH));
    }
    if (limit < 1 || limit > MAX_LIMIT) {
      throw new IllegalArgumentException("a concurrency limit is from 1 to " + MAX_LIMIT);
    }
  }

  /** Whether a client may use this text as a key. */
  public static boolean isKey(String key) {
    return !key.isEmpty() && key.length() <= MAX_KEY_LENGTH && WellFormedText.isWellFormed(key);
  }
}
