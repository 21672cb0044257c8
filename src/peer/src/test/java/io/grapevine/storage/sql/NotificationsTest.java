package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hints between two processes on one PostgreSQL database. */
@Tag("slow")
class NotificationsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final String url = TestPostgres.freshUrl();
  private final Database sender = Database.open(DatabaseConfig.of(url));
  private final Database receiver = Database.open(DatabaseConfig.of(url));
  private final Queue<String> received = new ConcurrentLinkedQueue<>();

  /** A hint that is sent before the receiver listens is lost, so the first one is repeated. */
  @BeforeEach
  void awaitListening() {
    receiver.notifications().subscribe(received::add);
    await()
        .atMost(PATIENCE)
        .until(
            () -> {
              sender.notifications().publish("hello");
              return received.contains("hello");
            });
    received.clear();
  }

  @AfterEach
  void closeDatabases() {
    sender.close();
    receiver.close();
  }

  @Test
  void hintsArriveAlsoIfTheyNeedSeveralNotifications() {
    List<String> longest = IntStream.range(0, 500).mapToObj("%064d"::formatted).toList();

    longest.forEach(sender.notifications()::publish);

    await().atMost(PATIENCE).untilAsserted(() -> assertThat(received).containsAll(longest));
  }

  @Test
  void listenerThatLosesItsConnectionReportsAGapAndListensAgain() {
    TestPostgres.disconnectListeners(url);
    await().atMost(PATIENCE).until(() -> received.contains(Notifications.GAP));

    sender.notifications().publish("later");

    await().atMost(PATIENCE).until(() -> received.contains("later"));
  }

  @Test
  void borrowedConnectionListensBetweenReadsAndAgainAfterItIsLost() {
    Queue<String> hints = new ConcurrentLinkedQueue<>();
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl(url);
      pool.setMaximumPoolSize(2);
      try (Database borrower = Database.open(pool, DatabaseConfig.of(url))) {
        borrower.notifications().subscribe(hints::add);
        await()
            .atMost(PATIENCE)
            .until(
                () -> {
                  sender.notifications().publish("hello");
                  return hints.contains("hello");
                });
        hints.clear();
        int process =
            TestSql.reads(borrower).sql("SELECT pg_backend_pid()").query(Integer.class).single();

        TestSql.reads(sender)
            .sql("SELECT pg_terminate_backend(?)")
            .param(process)
            .query()
            .singleValue();

        await().atMost(PATIENCE).until(() -> hints.contains(Notifications.GAP));
        sender.notifications().publish("later");
        await().atMost(PATIENCE).until(() -> hints.contains("later"));
      }
      await().atMost(PATIENCE).until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 0);
    }
  }
}
