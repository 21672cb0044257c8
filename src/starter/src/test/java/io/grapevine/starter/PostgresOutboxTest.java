package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.starter.TestApplications.WithDatabase;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.work.JobContext;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.simple.JdbcClient;

@Tag("slow")
class PostgresOutboxTest extends OutboxContract {
  @Override
  String freshUrl() {
    return TestPostgres.freshUrl();
  }

  @Override
  boolean isStoreInDatabase() {
    return true;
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
  void instancesFindEachOtherAndMakeOneJobOfARowThatBothRelay(@TempDir Path data) throws Exception {
    try (var second =
        applications.start(TestApplications.instance(data, url), WithDatabase.class)) {
      JobClient withoutHandler = second.getBean(JobClient.class);
      JobId remote = withoutHandler.submit("letter", "remote");
      assertThat(withoutHandler.await(remote, PATIENCE).as(String.class)).isEqualTo("Dear remote");

      List<String> names = IntStream.range(0, 20).mapToObj(n -> "crash " + n).toList();
      List<JobSpec> jobs = names.stream().map(this::jobForLetter).toList();
      // Two sweeps seldom meet, so the test submits each job at both instances at once. The row is
      // written afterwards, or an instance's own sweep could submit it there a second time.
      for (JobSpec job : jobs) {
        Stream.of(context, second)
            .map(instance -> instance.getBean(Peer.class).coordination())
            .map(peer -> CompletableFuture.supplyAsync(() -> peer.submitNew(job, null)))
            .toList()
            .forEach(CompletableFuture::join);
        leaveRow(ownTable(), job);
      }

      for (JobSpec job : jobs) {
        assertThat(letter(job.id())).startsWith("Dear crash");
      }
      awaitEmptyOutbox();
      assertThat(context.getBean(Letters.class).written).containsOnlyOnceElementsOf(names);
      assertThat(letter(withoutHandler.submit("letter", "later"))).isEqualTo("Dear later");
    }
  }

  static class Ticker {
    final List<JobId> ticks = new CopyOnWriteArrayList<>();

    @JobHandler(value = "tick", cron = "* * * * * *")
    void tick(JobContext job) {
      ticks.add(job.attempt().job());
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

      assertThat(ticks.get()).map(job -> job.epochMillis() / 1000).doesNotHaveDuplicates();
    }
  }
}
