package io.grapevine.storage.sql;

import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Connection settings and limits of a database.
 *
 * @param url {@code jdbc:sqlite:} and the path of a file, {@code jdbc:postgresql://host/name}, or
 *     {@code postgres://user:password@host/name}
 * @param user the user name, or null for SQLite or if the server requires none
 * @param password the password, or null for SQLite or if the server requires none
 * @param schema the PostgreSQL schema for the tables; null for the URL's {@code currentSchema}, or
 *     else {@value Database#SCHEMA}
 * @param readers the number of connections for reading, at least 1
 * @param retryTimeout how long a group of writes is retried when the connection breaks
 * @param maxQueue the maximum number of queued writes
 * @param maxQueueBytes the approximate maximum total size of the queued writes
 * @param folder the folder for the peer's files, or null for a temporary folder. Ignored for a
 *     durable SQLite database, whose files are stored next to it
 */
public record DatabaseConfig(
    String url,
    @Nullable String user,
    @Nullable String password,
    @Nullable String schema,
    int readers,
    Duration retryTimeout,
    int maxQueue,
    long maxQueueBytes,
    @Nullable Path folder) {

  /**
   * Returns the defaults: four readers, retries for 3 s, and a queue of 32 768 writes or 128 MiB.
   */
  public static DatabaseConfig of(String url) {
    return of(url, null, null);
  }

  /** Returns the defaults with a user and a password. */
  public static DatabaseConfig of(String url, @Nullable String user, @Nullable String password) {
    return new DatabaseConfig(
        url, user, password, null, 4, Duration.ofSeconds(3), 32_768, 128L << 20, null);
  }

  /** Returns a copy with the given schema. */
  public DatabaseConfig inSchema(@Nullable String name) {
    return new DatabaseConfig(
        url, user, password, name, readers, retryTimeout, maxQueue, maxQueueBytes, folder);
  }

  /** Returns a copy with the given folder. */
  public DatabaseConfig withFolder(@Nullable Path other) {
    return new DatabaseConfig(
        url, user, password, schema, readers, retryTimeout, maxQueue, maxQueueBytes, other);
  }

  boolean isDurable() {
    return !url.equals(Database.MEMORY);
  }

  /** Omits the password, and also the URL, which may contain a password. */
  @Override
  public String toString() {
    return "a store with the user " + user;
  }
}
