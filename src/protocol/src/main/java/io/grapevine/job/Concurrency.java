package io.grapevine.job;

import io.grapevine.job.data.WellFormedText;

/**
 * Limits how many of a client's jobs with the same key can be released for execution concurrently,
 * for example one per customer. A job holds its key from its release until its outcome, including
 * during a backoff.
 *
 * @param key a key of 1 to {@value #MAX_KEY_LENGTH} characters
 * @param limit the job waits while at least {@code limit} other jobs hold the key; 1 to {@value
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
          "a concurrency key must have 1 to %s characters and must not contain NUL"
              .formatted(MAX_KEY_LENGTH));
    }
    if (limit < 1 || limit > MAX_LIMIT) {
      throw new IllegalArgumentException("a concurrency limit must be between 1 and " + MAX_LIMIT);
    }
  }

  /** Whether the string is a valid concurrency key. */
  public static boolean isKey(String key) {
    return !key.isEmpty() && key.length() <= MAX_KEY_LENGTH && WellFormedText.isWellFormed(key);
  }
}
