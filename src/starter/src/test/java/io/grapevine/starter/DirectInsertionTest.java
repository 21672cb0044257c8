package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobContext;
import io.grapevine.client.JobFailedException;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobStatus;
import io.grapevine.starter.TestApplications.WithDatabase;
import io.grapevine.starter.handlers.ClientViews;
import io.grapevine.storage.sql.TestPostgres;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("slow")
class DirectInsertionTest extends TransactionsContract {
  @Override
  String freshUrl() {
    return TestPostgres.freshUrl();
  }

  /** These settings are common in applications that use Hibernate. */
  @Override
  List<String> settings(Path data) {
    return TestApplications.instance(
        data,
        url + "&reWriteBatchedInserts=true",
        "database.auto-commit=false",
        "database.maximum-pool-size=6");
  }

  @Override
  boolean isStoreInDatabase() {
    return true;
  }

  @Override
  void awaitArrivals() {
    var arrivals = context.getBean(JdbcClient.class).sql("SELECT job FROM grapevine.job_arrivals");
    await().atMost(PATIENCE).until(() -> arrivals.query().listOfRows().isEmpty());
  }

  @Test
  void databaseHasNoOutbox() {
    var tables = context.getBean(JdbcClient.class).sql("SELECT tablename FROM pg_tables");

    assertThat(tables.query(String.class).list())
        .contains("jobs")
        .doesNotContain("grapevine_outbox");
  }

  @ParameterizedTest
  @ValueSource(
      ints = {
        TransactionDefinition.ISOLATION_READ_COMMITTED,
        TransactionDefinition.ISOLATION_REPEATABLE_READ,
        TransactionDefinition.ISOLATION_SERIALIZABLE
      })
  void overlappingTransactionsShareAPredecessorAndKeysWithoutConflict(int isolation)
      throws Exception {
    TransactionTemplate isolated = with(TransactionDefinition.PROPAGATION_REQUIRED);
    isolated.setIsolationLevel(isolation);
    String name = "isolation " + isolation;
    JobId predecessor = jobs.submit("letter", "predecessor");
    Supplier<List<JobId>> submit =
        () ->
            List.of(
                jobs.job("letter", "successor").after(predecessor).concurrencyKey(name).submit(),
                jobs.job("letter", name).idempotencyKey(name).submit());
    var allHaveInserted = new Phaser(3);

    List<List<JobId>> ids;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Supplier<List<JobId>> overlapping =
          () ->
              isolated.execute(
                  _ -> {
                    List<JobId> own = submit.get();
                    int phase = allHaveInserted.arrive();
                    await().atMost(PATIENCE).until(() -> allHaveInserted.getPhase() > phase);
                    return own;
                  });
      ids =
          Stream.generate(() -> CompletableFuture.supplyAsync(overlapping, threads))
              .limit(3)
              .toList()
              .stream()
              .map(CompletableFuture::join)
              .toList();
    }

    assertThat(ids).map(own -> end(own.getFirst())).containsOnly(JobStatus.SUCCEEDED);
    assertThat(ids)
        .map(own -> end(own.getLast()))
        .containsExactlyInAnyOrder(JobStatus.SUCCEEDED, JobStatus.CANCELLED, JobStatus.CANCELLED);
    assertThat(context.getBean(Letters.class).written).containsOnlyOnce(name);
    assertThat(letter(isolated.execute(_ -> submit.get()).getLast())).isEqualTo("Dear " + name);
  }

  @Test
  void duplicateIsCancelledAfterItsCommit() throws Exception {
    Supplier<JobId> submit = () -> jobs.job("letter", "raced").idempotencyKey("raced").submit();
    List<JobId> ids =
        transaction.execute(
            _ -> List.of(submit.get(), CompletableFuture.supplyAsync(submit).join()));

    assertThatExceptionOfType(JobFailedException.class)
        .isThrownBy(() -> letter(ids.getFirst()))
        .withMessageContainingAll("CANCELLED", "idempotency key");
    assertThat(letter(ids.getLast())).isEqualTo("Dear raced");
    assertThat(submit.get()).isEqualTo(ids.getLast());
  }

  @Test
  void successorIsCancelledIfItsPredecessorFailsBeforeTheCommit() {
    JobId predecessor = jobs.submit("unserved", 1);
    JobId successor =
        transaction.execute(
            _ -> {
              JobId id = jobs.job("letter", "too late").after(predecessor).submit();
              CompletableFuture.runAsync(() -> jobs.cancel(predecessor)).join();
              assertThat(end(predecessor)).isEqualTo(JobStatus.CANCELLED);
              return id;
            });

    assertThat(end(successor)).isEqualTo(JobStatus.CANCELLED);
  }

  @Test
  void keyIsFreeAgainAfterARollbackToASavepoint() throws Exception {
    TransactionTemplate nested = with(TransactionDefinition.PROPAGATION_NESTED);
    JobId second =
        transaction.execute(
            _ -> {
              rolledBack(nested, () -> jobs.job("letter", "gone").idempotencyKey("freed").submit());
              return jobs.job("letter", "instead").idempotencyKey("freed").submit();
            });

    assertThat(letter(second)).isEqualTo("Dear instead");
  }

  @Test
  void successorIsCancelledIfItsPredecessorWasRolledBackWithoutSpring() {
    JdbcClient sql = context.getBean(JdbcClient.class);
    JobId successor =
        transaction.execute(
            _ -> {
              sql.sql("SAVEPOINT own").update();
              JobId gone = jobs.submit("letter", "gone");
              sql.sql("ROLLBACK TO SAVEPOINT own").update();
              return jobs.job("letter", "orphan").after(gone).submit();
            });

    assertThatExceptionOfType(JobFailedException.class)
        .isThrownBy(() -> letter(successor))
        .withMessageContainingAll("CANCELLED", "rolled back");
  }

  @Test
  void storeMayHaveASchemaOfAnotherName(@TempDir Path data) throws Exception {
    var settings = TestApplications.instance(data, freshUrl(), "grapevine.storage.schema=queue");
    try (var other = applications.start(settings, WithDatabase.class)) {
      JobClient client = other.getBean(JobClient.class);
      JobId id =
          new TransactionTemplate(other.getBean(PlatformTransactionManager.class))
              .execute(_ -> client.job("echo", 7).idempotencyKey("key").submit());

      assertThat(client.await(id, PATIENCE).as(Integer.class)).isEqualTo(7);
      assertThat(
              other.getBean(JdbcClient.class).sql("SELECT id FROM queue.jobs").query().listOfRows())
          .hasSize(1);
    }
  }

  private JobStatus end(JobId id) {
    return await()
        .atMost(PATIENCE)
        .until(() -> jobs.find(id).orElseThrow().status(), JobStatus::isFinal);
  }

  @Test
  void tablesAreAllInTheSchemaOfGrapevine() {
    String schemas =
        "SELECT DISTINCT schemaname FROM pg_tables"
            + " WHERE schemaname NOT IN ('pg_catalog', 'information_schema')";

    assertThat(context.getBean(JdbcClient.class).sql(schemas).query(String.class).list())
        .containsExactly("grapevine");
  }

  @Test
  void instancesFindEachOther(@TempDir Path data) throws Exception {
    try (var second =
        applications.start(TestApplications.instance(data, url), WithDatabase.class)) {
      JobClient withoutHandler = second.getBean(JobClient.class);
      JobId remote = withoutHandler.submit("letter", "remote");
      assertThat(withoutHandler.await(remote, PATIENCE).as(String.class)).isEqualTo("Dear remote");

      var ofSecond = new TransactionTemplate(second.getBean(PlatformTransactionManager.class));
      assertThat(letter(ofSecond.execute(_ -> withoutHandler.submit("letter", "afar"))))
          .isEqualTo("Dear afar");
    }
  }

  static class Ticker {
    final List<JobId> ticks = new CopyOnWriteArrayList<>();

    @JobHandler(value = "tick", cron = "* * * * * *")
    void tick(JobContext job) {
      ticks.add(job.id());
    }
  }

  @Test
  void cronMakesOneJobForEachTickOfTwoInstances(@TempDir Path data) {
    String shared = freshUrl();
    try (var both = new TestApplications()) {
      var instances =
          Stream.of("a", "b")
              .map(name -> TestApplications.instance(data.resolve(name), shared))
              .map(settings -> both.start(settings, WithDatabase.class, Ticker.class))
              .toList();
      Supplier<List<JobId>> ticks =
          () ->
              instances.stream().flatMap(one -> one.getBean(Ticker.class).ticks.stream()).toList();
      int before = ticks.get().size();

      await().atMost(PATIENCE).until(() -> ticks.get().size() >= before + 3);

      assertThat(ticks.get())
          .map(job -> ClientViews.internal(job).epochMillis() / 1000)
          .doesNotHaveDuplicates();
    }
  }
}
