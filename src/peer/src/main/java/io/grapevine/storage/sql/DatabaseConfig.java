package io.grapevine.storage.sql;

import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Address and limits of a database.
 *
 * @param url {@code jdbc:sqlite:} and the path of a file, or {@code jdbc:postgresql://host/name}
 * @param user the user name, or null for a file or a server that asks for none
 * @param password the password, or null for a file or a server that asks for none
 * @param schema the schema that has the tables on PostgreSQL; null for the URL's {@code
 *     currentSchema}, or else {@value Database#SCHEMA}
 * @param readers the number of connections for reading, at least 1
 * @param patience how long a group of writes is retried when the connection breaks
 * @param maxQueue the maximum number of writes that wait
 * @param maxQueueBytes the maximum number of bytes of all writes that wait, approximately
 * @param folder the folder for the peer's files, unless an SQLite file has them beside it; null for
 *     a temporary one
 */
public record DatabaseConfig(
    String url,
    @Nullable String user,
    @Nullable String password,
    @Nullable String schema,
    int readers,
    Duration patience,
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

  /** Returns a copy with another schema. */
  public DatabaseConfig inSchema(@Nullable String name) {
    return new DatabaseConfig(
        url, user, password, name, readers, patience, maxQueue, maxQueueBytes, folder);
  }

  /** Returns a copy with another folder. */
  public DatabaseConfig withFolder(@Nullable Path other) {
    return new DatabaseConfig(
        url, user, password, schema, readers, patience, maxQueue, maxQueueBytes, other);
  }

  boolean isDurable() {
    return !url.equals(Database.MEMORY);
  }

  /** Leaves out the password, and the URL, which may have one. */
  @Override
  public String toString() {
    return "a store with the user " + user;
  }
}
