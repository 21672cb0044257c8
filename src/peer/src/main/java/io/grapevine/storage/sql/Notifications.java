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
 * Carries hints between the processes that share a PostgreSQL database, by {@code LISTEN} and
 * {@code NOTIFY}. On SQLite, which belongs to one process, it does nothing.
 *
 * <p>A hint is a single word that says where to look, such as the id of a job that has changed. The
 * tables remain the truth, so a hint may be lost without harm. Hints are collected for a few
 * milliseconds and sent after the commit that they are about, because PostgreSQL serialises all
 * transactions that notify. A process does not receive its own hints. Safe for use by many threads.
 */
public final class Notifications implements AutoCloseable {
  /** The hint that subscribers get after each new connection, since they may have missed others. */
  public static final String GAP = "gap";

  private static final Logger LOG = LoggerFactory.getLogger(Notifications.class);
  private static final String CHANNEL = "grapevine";
  private static final Executor SOON = CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);
  private static final Duration LOOK_INTERVAL = Duration.ofMillis(50);
  private static final Duration RECONNECT_DELAY = Duration.ofSeconds(1);

  /** After so long a silence, the listener checks that its connection still works. */
  private static final int SILENCE_MILLIS = 5_000;

  /** A notification has at most 8 000 bytes, and a hint at most 64. */
  private static final int HINTS_PER_NOTIFICATION = 120;

  private final String sender = UUID.randomUUID().toString();
  private final @Nullable DataSource source;
  private final GroupWriter writer;
  private final List<Consumer<String>> subscribers = new CopyOnWriteArrayList<>();
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Without notifications, subscribers are told regularly to look for themselves. */
  private final PeriodicTask polling =
      PeriodicTask.every(Duration.ofMillis(SILENCE_MILLIS), "store-polling", () -> deliver(GAP));

  /** Guarded by this. */
  private final Set<String> unsent = new LinkedHashSet<>();

  private volatile @Nullable Connection listening;
  private final @Nullable PeriodicTask betweenReads;

  /** The shared connection on which {@code LISTEN} was last run. */
  private @Nullable PGConnection session;

  /**
   * @param source the data source of the listening connection; null if no other process can use the
   *     database
   * @param mayListen false behind a pooler, where {@code LISTEN} would stay with a session that
   *     other clients get next
   * @param isShared whether the source has only one connection, which also serves the reads
   */
  Notifications(
      @Nullable DataSource source, GroupWriter writer, boolean mayListen, boolean isShared) {
    this.source = source;
    this.writer = writer;
    this.betweenReads =
        source != null && mayListen && isShared
            ? PeriodicTask.every(LOOK_INTERVAL, "store-listener", () -> look(source))
            : null;
    if (betweenReads != null) {
      betweenReads.start();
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

  /** Calls the subscriber with each hint of another process, always on the same thread. */
  public void subscribe(Consumer<String> subscriber) {
    subscribers.add(subscriber);
  }

  /** Like {@link #subscribe(Consumer)}, for one hint. */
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
            if (!receive(connection.unwrap(PGConnection.class).getNotifications(SILENCE_MILLIS))) {
              statement.execute("SELECT 1");
            }
          }
        } catch (SQLException lost) {
          LOG.debug("The store sends no notifications at the moment", lost);
        }
      } while (!closed.await(RECONNECT_DELAY.toMillis(), TimeUnit.MILLISECONDS));
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Collects what the shared connection has received. It is given back first, because subscribers
   * may read.
   */
  private void look(DataSource reader) {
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
      // The next LISTEN shows the pool that its connection is broken.
      session = null;
      LOG.debug("The store sends no notifications at the moment", lost);
      return;
    }
    if (!Objects.equals(before, session)) {
      deliver(GAP);
    }
    var _ = receive(received);
  }

  /** The connection returns to the application, where nothing would collect its notifications. */
  private static void unlisten(DataSource reader) {
    try (Connection connection = reader.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("UNLISTEN " + CHANNEL);
    } catch (SQLException gone) {
      LOG.debug("The listening connection is gone", gone);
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
        LOG.debug("A notification of the store could not be handled", failed);
      }
    }
  }

  /** Passes the last hints to the writer, and stops listening. */
  @Override
  public void close() {
    flush();
    closed.countDown();
    polling.close();
    if (betweenReads != null && source != null) {
      betweenReads.close();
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
