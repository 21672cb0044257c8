package io.grapevine.storage.sql;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.loop.PeriodicTask;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.OffsetDateTime;
import javax.sql.DataSource;

/**
 * The clock of a database server. All requesters on one store take their time from it, so due
 * times, ticks and timeouts do not depend on which of them looks. It asks the server every few
 * seconds, as NTP does, and counts on with {@link System#nanoTime} in between.
 */
final class ServerClock implements InstantSource, AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final DataSource server;
  private final PeriodicTask task = PeriodicTask.every(INTERVAL, "store-clock", this::compare);

  /** The server's time in nanoseconds since 1970, minus {@link System#nanoTime}. */
  private volatile long offset = Columns.nanos(Instant.now()) - System.nanoTime();

  /** Asks the server for the first time before it returns. */
  ServerClock(DataSource server) {
    this.server = server;
    compare();
    task.start();
  }

  @Override
  public Instant instant() {
    return Instant.EPOCH.plusNanos(System.nanoTime() + offset);
  }

  /**
   * The server read its clock between question and answer. Ours moves only as far as that proves it
   * wrong.
   */
  private void compare() {
    try (Connection connection = server.getConnection();
        PreparedStatement query = connection.prepareStatement("SELECT clock_timestamp()")) {
      long askedAt = System.nanoTime();
      try (ResultSet row = query.executeQuery()) {
        long answeredAt = System.nanoTime();
        row.next();
        long time = Columns.nanos(row.getObject(1, OffsetDateTime.class).toInstant());
        offset = Math.clamp(offset, time - answeredAt, time - askedAt);
      }
    } catch (SQLException unreachable) {
      throw new StoreAccessException("the clock of the store cannot be read", unreachable);
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
