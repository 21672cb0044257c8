package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobId;
import io.grapevine.client.JobRejectedException;
import io.grapevine.starter.TestApplications.WithDatabase;
import io.grapevine.storage.sql.Database;
import java.nio.file.Path;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("slow")
class H2OutboxTest extends OutboxContract {
  @Override
  String freshUrl() {
    return TestApplications.freshH2Url();
  }

  @Test
  void missingTableRefusesOnlyJobsInTransactions() throws Exception {
    var other = start("grapevine.outbox.initialize-schema=never");
    JobClient client = other.getBean(JobClient.class);
    var transaction = new TransactionTemplate(other.getBean(PlatformTransactionManager.class));

    assertThatIllegalStateException()
        .isThrownBy(() -> transaction.execute(_ -> client.submit("echo", 1)))
        .withMessageContainingAll("initialize-schema=always", "CREATE TABLE grapevine_outbox");
    assertThat(client.await(client.submit("echo", 1), PATIENCE).as(Integer.class)).isEqualTo(1);
  }

  @Test
  void jobInATransactionIsRefusedWhileTheQueueIsFull() throws Exception {
    var other = start("grapevine.jobs.max-waiting=4");
    JobClient client = other.getBean(JobClient.class);
    var transaction = new TransactionTemplate(other.getBean(PlatformTransactionManager.class));
    List<JobId> blockers = new ArrayList<>();
    assertThatExceptionOfType(JobRejectedException.class)
        .isThrownBy(
            () -> IntStream.range(0, 5).forEach(n -> blockers.add(client.submit("unserved", n))));

    assertThatExceptionOfType(JobRejectedException.class)
        .isThrownBy(() -> transaction.execute(_ -> client.submit("echo", 7)))
        .withMessageContaining("The queue is full");

    blockers.forEach(client::cancel);
    JobId id =
        await()
            .atMost(PATIENCE)
            .ignoreException(JobRejectedException.class)
            .until(() -> transaction.execute(_ -> client.submit("echo", 7)), Objects::nonNull);
    assertThat(client.await(id, PATIENCE).as(Integer.class)).isEqualTo(7);
  }

  @Test
  void jobThatTheStoreRejectsHoldsBackOnlyItsConcurrencyKey() throws Exception {
    var other = start();
    JobClient client = other.getBean(JobClient.class);
    var transaction = new TransactionTemplate(other.getBean(PlatformTransactionManager.class));
    Database store = other.getBean(Database.class);
    execute(
        store,
        "CREATE TRIGGER poison BEFORE INSERT ON jobs WHEN new.type = 'poison'"
            + " BEGIN SELECT RAISE(ABORT, 'rejected'); END");

    List<JobId> ids =
        transaction.execute(
            _ ->
                List.of(
                    client.job("poison", 0).concurrencyKey("held", 2).submit(),
                    client.job("echo", 1).concurrencyKey("held", 2).submit(),
                    client.job("echo", 2).concurrencyKey("free").submit()));

    client.await(ids.get(2), PATIENCE);
    assertThat(client.find(ids.get(1))).isEmpty();
    // The relay tries the held rows again each second, and the key must stay closed meanwhile.
    await()
        .atMost(PATIENCE)
        .during(Duration.ofSeconds(3))
        .pollInterval(Duration.ofMillis(1))
        .failFast(
            () ->
                assertThatExceptionOfType(JobRejectedException.class)
                    .isThrownBy(client.job("echo", 3).concurrencyKey("held", 2)::submit)
                    .withMessageContaining("could overtake"))
        .until(() -> true);

    execute(store, "DROP TRIGGER poison");
    client.await(ids.get(1), PATIENCE);
  }

  private static void execute(Database store, String command) {
    store.call(
        batch -> {
          try (Statement statement = batch.connection().createStatement()) {
            return statement.execute(command);
          }
        });
  }

  record Farewell(JobClient jobs, PlatformTransactionManager manager) implements DisposableBean {
    @Override
    public void destroy() {
      new TransactionTemplate(manager).execute(_ -> jobs.submit("farewell", 1));
    }
  }

  @Test
  void jobOfTheLastTransactionBeforeAShutdownIsRelayed(@TempDir Path data) {
    applications
        .start(TestApplications.instance(data, freshUrl()), WithDatabase.class, Farewell.class)
        .close();

    try (var next = applications.start(TestApplications.instance(data, ""))) {
      assertThat(next.getBean(JobClient.class).select().type("farewell").stream()).hasSize(1);
    }
  }

  static class LazyMigration {
    @Bean
    @Lazy
    JdbcTemplate migrated(DataSource dataSource) {
      JdbcTemplate template = new JdbcTemplate(dataSource);
      assertThat(template.queryForList("SHOW TABLES")).isEmpty();
      return template;
    }
  }

  @Test
  void tableIsCreatedAfterTheLazyMigrationsOfTheApplication() {
    List<String> settings = List.of("grapevine.test=true", "database.url=" + freshUrl());
    var other = applications.start(settings, WithDatabase.class, LazyMigration.class);

    assertThat(other.getBean(JdbcTemplate.class).queryForList("SHOW TABLES")).hasSize(1);
  }

  private ConfigurableApplicationContext start(String... settings) {
    List<String> all = new ArrayList<>(List.of(settings));
    all.addAll(List.of("grapevine.test=true", "database.url=" + freshUrl()));
    return applications.start(all, WithDatabase.class);
  }
}
