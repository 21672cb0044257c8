package io.grapevine.storage.sql;

import io.grapevine.coordination.loop.PeriodicTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges hints between the processes that share a PostgreSQL database, using {@code LISTEN} and
 * {@code NOTIFY}. It does nothing on SQLite, which only one process uses.
 *
 * <p>A hint is a single word that identifies what to reread or forget, such as the id of a job. If
 * a process dies before it sends a hint, the others are never told. Hints are batched for a few
 * milliseconds and sent after the commit that they refer to, because PostgreSQL serializes all
 * transactions that notify. A process does not receive its own hints. Thread-safe.
 */
public final class Notifications implements AutoCloseable {
  /**
   * The hint that tells subscribers that they may have missed notifications, for example after a
   * reconnect.
   */
  public static final String GAP = "gap";

  private static final Logger LOG = LoggerFactory.getLogger(Notifications.class);
  private static final String CHANNEL = "grapevine";
  private static final Executor SOON = CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration RECONNECT_DELAY = Duration.ofSeconds(1);

  /** The idle time after which the listener checks that its connection is still alive. */
  private static final int IDLE_MILLIS = 5_000;

  /**
   * Maximum number of hints per notification. PostgreSQL limits the payload to 8,000 bytes, and a
   * hint has at most 64.
   */
  private static final int HINTS_PER_NOTIFICATION = 120;

  private final String sender = UUID.randomUUID().toString();
  private final @Nullable DataSource source;
  private final GroupWriter writer;
  private final List<Consumer<String>> subscribers = new CopyOnWriteArrayList<>();
  private final CountDownLatch closed = new CountDownLatch(1);

  /**
   * The fallback if {@code LISTEN} is unavailable: periodically tells subscribers to reread the
   * tables.
   */
  private final PeriodicTask polling =
      PeriodicTask.every(Duration.ofMillis(IDLE_MILLIS), "store-polling", () -> deliver(GAP));

  /** Guarded by this. */
  private final Set<String> unsent = new LinkedHashSet<>();

  private volatile @Nullable Connection listening;
  private final @Nullable PeriodicTask sharedPolling;

  /** The shared connection on which {@code LISTEN} was last run. */
  private @Nullable PGConnection session;

  /**
   * @param source the data source of the listening connection; null if no other process can use the
   *     database
   * @param mayListen false behind a pooler, where {@code LISTEN} would remain active on a session
   *     that is then handed to other clients
   * @param isShared whether the source has only one connection, which also serves the reads
   */
  Notifications(
      @Nullable DataSource source, GroupWriter writer, boolean mayListen, boolean isShared) {
    this.source = source;
    this.writer = writer;
    this.sharedPolling =
        source != null && mayListen && isShared
            ? PeriodicTask.every(
                POLL_INTERVAL, "store-listener", () -> pollSharedConnection(source))
            : null;
    if (sharedPolling != null) {
      sharedPolling.start();
    } else if (source != null && mayListen) {
      Thread.ofPlatform().name("store-listener").daemon().start(() -> listen(source));
    } else if (source != null) {
      polling.start();
    }
  }

  /** Sends a hint of at most 64 ASCII characters without spaces. Does not block. */
  public synchronized void publish(String hint) {
    if (source != null && unsent.add(hint) && unsent.size() == 1) {
      SOON.execute(this::flush);
    }
  }

  /**
   * Registers a subscriber for the hints of other processes. It is always called on the same
   * thread.
   */
  public void subscribe(Consumer<String> subscriber) {
    subscribers.add(subscriber);
  }

  /** Like {@link #subscribe(Consumer)}, but only for the given hint. */
  public void subscribe(String wanted, Runnable subscriber) {
    subscribe(
        hint -> {
          if (hint.equals(wanted)) {
            subscriber.run();
          }
        });
  }

  private synchronized void flush() {
    for (List<String> hints :
        unsent.stream().gather(Gatherers.windowFixed(HINTS_PER_NOTIFICATION)).toList()) {
      String text = sender + " " + String.join(" ", hints);
      var _ =
          writer.submit(
              batch ->
                  batch.defer(
                      batch
                          .sql("SELECT pg_notify(:channel, :text)")
                          .with("channel", CHANNEL)
                          .with("text", text),
                      () -> {}),
              0,
              GroupWriter.LAZY);
    }
    unsent.clear();
  }

  private void listen(DataSource server) {
    try {
      do {
        try (Connection connection = server.getConnection();
            Statement statement = connection.createStatement()) {
          listening = connection;
          statement.execute("LISTEN " + CHANNEL);
          deliver(GAP);
          while (closed.getCount() > 0) {
            if (!receive(connection.unwrap(PGConnection.class).getNotifications(IDLE_MILLIS))) {
              statement.execute("SELECT 1");
            }
          }
        } catch (SQLException lost) {
          LOG.debug("Cannot receive notifications from the store; will retry", lost);
        }
      } while (!closed.await(RECONNECT_DELAY.toMillis(), TimeUnit.MILLISECONDS));
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Polls the shared connection for notifications. The connection is released before they are
   * delivered, because subscribers may need it for queries.
   */
  private void pollSharedConnection(DataSource reader) {
    PGConnection before = session;
    PGNotification[] received;
    try (Connection connection = reader.getConnection();
        Statement statement = connection.createStatement()) {
      PGConnection current = connection.unwrap(PGConnection.class);
      if (!current.equals(before)) {
        statement.execute("LISTEN " + CHANNEL);
      }
      session = current;
      received = current.getNotifications();
    } catch (SQLException lost) {
      // Force a new LISTEN on the next poll, so that the pool detects the broken connection.
      session = null;
      LOG.debug("Cannot receive notifications from the store; will retry", lost);
      return;
    }
    if (!Objects.equals(before, session)) {
      deliver(GAP);
    }
    var _ = receive(received);
  }

  /**
   * Stops listening before the connection is returned to the application's pool, where
   * notifications would pile up unread.
   */
  private static void unlisten(DataSource reader) {
    try (Connection connection = reader.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("UNLISTEN " + CHANNEL);
    } catch (SQLException gone) {
      LOG.debug("UNLISTEN failed on the listening connection", gone);
    }
  }

  /** Delivers notifications, and returns whether there were any. */
  private boolean receive(PGNotification[] notifications) {
    for (PGNotification notification : notifications) {
      if (!notification.getParameter().startsWith(sender)) {
        Arrays.stream(notification.getParameter().split(" ", -1)).skip(1).forEach(this::deliver);
      }
    }
    return notifications.length > 0;
  }

  private void deliver(String hint) {
    for (Consumer<String> subscriber : subscribers) {
      try {
        subscriber.accept(hint);
      } catch (RuntimeException failed) {
        LOG.debug("A notification from the store could not be handled", failed);
      }
    }
  }

  /** Flushes unsent hints to the writer, and stops listening. */
  @Override
  public void close() {
    flush();
    closed.countDown();
    polling.close();
    if (sharedPolling != null && source != null) {
      sharedPolling.close();
      unlisten(source);
    }
    Connection connection = listening;
    if (connection != null) {
      try {
        connection.abort(Runnable::run);
      } catch (SQLException gone) {
        LOG.debug("The listening connection could not be closed", gone);
      }
    }
  }
}
