package io.grapevine.storage.sql;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Address and limits of a database.
 *
 * @param url {@code jdbc:sqlite:} and the path of a file, or {@code jdbc:postgresql://host/name}
 * @param user absent for a file, and where the server asks for none
 * @param password absent likewise
 * @param readers connections for reading, at least 1
 * @param patience how long a group of writes is retried when the connection breaks
 * @param queueMax most writes that wait
 * @param queueBytesMax most bytes of all writes that wait, approximately
 */
public record DatabaseConfig(
    String url,
    @Nullable String user,
    @Nullable String password,
    int readers,
    Duration patience,
    int queueMax,
    long queueBytesMax) {
  private static final int READERS = 4;
  private static final Duration PATIENCE = Duration.ofSeconds(3);
  private static final int QUEUE_MAX = 32_768;
  private static final long QUEUE_BYTES_MAX = 128L << 20;

  /** With the default limits of the queue. */
  public DatabaseConfig(
      String url,
      @Nullable String user,
      @Nullable String password,
      int readers,
      Duration patience) {
    this(url, user, password, readers, patience, QUEUE_MAX, QUEUE_BYTES_MAX);
  }

  /** The defaults. */
  public static DatabaseConfig of(String url) {
    return of(url, null, null);
  }

  /** The defaults, with an account. */
  public static DatabaseConfig of(String url, @Nullable String user, @Nullable String password) {
    return new DatabaseConfig(url, user, password, READERS, PATIENCE);
  }

  /** Without the password. */
  @Override
  public String toString() {
    return "%s as %s".formatted(url, user);
  }
}
