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
 * A clock that follows the database server's time. All requesters on a store use it, so they agree
 * on due times, schedule ticks and timeouts. Like NTP, it queries the server every few seconds, and
 * extrapolates with {@link System#nanoTime} in between.
 */
final class ServerClock implements InstantSource, AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final DataSource server;
  private final PeriodicTask task = PeriodicTask.every(INTERVAL, "store-clock", this::synchronize);

  /** The server's time in nanoseconds since 1970, minus {@link System#nanoTime}. */
  private volatile long offset = Columns.nanos(Instant.now()) - System.nanoTime();

  /** Creates the clock, and blocks until it has synchronized with the server once. */
  ServerClock(DataSource server) {
    this.server = server;
    synchronize();
    task.start();
  }

  @Override
  public Instant instant() {
    return Instant.EPOCH.plusNanos(System.nanoTime() + offset);
  }

  /**
   * Synchronizes with the server. The server read its clock at some point between request and
   * response, so the offset is only adjusted as far as needed to fall within that interval.
   */
  private void synchronize() {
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
