package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.StoredJobs.submitted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.job.JobEvent;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.GroupWriter.ConnectionFactory;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.testing.Intakes;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A server that stood still carries out a commit whose peer has given the connection up, after the
 * peer has written on another one.
 */
@Timeout(120)
@Tag("slow")
class PostgresLateCommitTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final AtomicReference<@Nullable Connection> late = new AtomicReference<>();
  private volatile boolean cuts;

  @Test
  void jobWhoseCommitOutlivedItsConnectionIsFound() throws Exception {
    String url = TestPostgres.freshUrl();
    DatabaseConfig config =
        new DatabaseConfig(url, null, null, null, 4, Duration.ZERO, 32_768, 128L << 20, null);
    try (Database database = Database.open(config, this::cut);
        SqlJobStore store =
            JobStores.open(database, StoredJobs.SELF, StoredJobs.CONFIG, InstantSource.system())) {
      cuts = true;
      assertThatThrownBy(() -> Intakes.admit(store, submitted(1), null, null).join())
          .hasCauseInstanceOf(StoreAccessException.class);
      Intakes.admit(store, submitted(2), null, null).join();
      assertThat(store.health().works()).isTrue();

      CompletableFuture<List<List<JobEvent>>> unfinished =
          CompletableFuture.supplyAsync(store::unfinished);
      await().atMost(PATIENCE).until(() -> unfinished.isDone() || somebodyWaits(url));
      try (Connection held = late.getAndSet(null)) {
        assertThat(held).isNotNull();
        held.commit();
      }

      assertThat(unfinished.get(PATIENCE.toSeconds(), TimeUnit.SECONDS))
          .containsExactly(List.of(submitted(1)), List.of(submitted(2)));
    }
  }

  private static boolean somebodyWaits(String url) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        ResultSet waiting =
            statement.executeQuery(
                "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
                    + " AND datname = current_database()")) {
      return waiting.next();
    }
  }

  /** Connections the first of which is lost at its next commit, which is then still to come. */
  private ConnectionFactory cut(ConnectionFactory real) {
    return () -> {
      Connection connection = real.connect();
      return (Connection)
          Proxy.newProxyInstance(
              PostgresLateCommitTest.class.getClassLoader(),
              new Class<?>[] {Connection.class},
              (proxy, method, arguments) -> {
                if (connection.equals(late.get())) {
                  throw lost();
                }
                if (method.getName().equals("prepareStatement")) {
                  // A slow machine ends neither the late transaction nor the wait for it.
                  arguments[0] =
                      ((String) arguments[0]).replaceAll("_timeout', '\\w+'", "_timeout', '0'");
                }
                if (cuts && method.getName().equals("commit")) {
                  cuts = false;
                  late.set(connection);
                  throw lost();
                }
                try {
                  return method.invoke(connection, arguments);
                } catch (InvocationTargetException failed) {
                  throw failed.getCause();
                }
              });
    };
  }

  private static SQLException lost() {
    return new SQLException("the connection is lost", "08006");
  }
}
