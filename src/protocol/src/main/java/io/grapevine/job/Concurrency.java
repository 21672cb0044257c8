package io.grapevine.job;

import io.grapevine.job.data.WellFormedText;

/**
 * Limits how many jobs of one client with the same key are released at once, for example to one for
 * each customer. A job holds its key from its release to its outcome, also during a backoff.
 *
 * @param key 1 to {@value #KEY_LENGTH_MAX} characters
 * @param limit the job waits while this many other jobs hold the key; 1 to {@value #LIMIT_MAX}
 */
public record Concurrency(String key, int limit) {
  public static final int KEY_LENGTH_MAX = 255;
  public static final int LIMIT_MAX = 1_000;

  /**
   * @throws IllegalArgumentException if a value is out of its range
   */
  public Concurrency {
    if (!isKey(key)) {
      throw new IllegalArgumentException(
          "a concurrency key has 1 to %s characters, and no NUL".formatted(KEY_LENGTH_MAX));
    }
    if (limit < 1 || limit > LIMIT_MAX) {
      throw new IllegalArgumentException("a concurrency limit is from 1 to " + LIMIT_MAX);
    }
  }

  /** Whether a client may use this text as a key. */
  public static boolean isKey(String key) {
    return !key.isEmpty() && key.length() <= KEY_LENGTH_MAX && WellFormedText.isWellFormed(key);
  }
}
