package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobBuilder;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.starter.TestApplications.WithDatabase;
import io.grapevine.storage.sql.TestPostgres;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The outbox in a PostgreSQL database that is not the store. */
@Tag("slow")
class PostgresOutboxTest extends OutboxContract {
  @Override
  String freshUrl() {
    return TestPostgres.freshUrl();
  }

  @Override
  List<String> settings(Path data) {
    return TestApplications.instance(
        data,
        url,
        "grapevine.storage.url=jdbc:sqlite:" + data.resolve("store.db"),
        "grapevine.outbox.initialize-schema=always");
  }

  @Test
  void twoInstancesRelayEachJobOnceAndInOrderWhileJobsAreDeleted(@TempDir Path data)
      throws Exception {
    String[] shared = {
      "grapevine.storage.url=" + TestPostgres.freshUrl(),
      "grapevine.outbox.initialize-schema=always"
    };
    String database = freshUrl();
    try (var both = new TestApplications()) {
      var instances =
          Stream.of("a", "b")
              .map(name -> TestApplications.instance(data.resolve(name), database, shared))
              .map(settings -> both.start(settings, WithDatabase.class, Ledger.class))
              .toList();
      List<JobId> ids = new ArrayList<>();
      for (int number = 0; number < 100; number++) {
        if (number % 10 == 0) {
          // The ids of two instances are ordered only to the millisecond.
          long previous = System.currentTimeMillis();
          await().pollDelay(Duration.ZERO).until(() -> System.currentTimeMillis() > previous);
        }
        var instance = instances.get(number / 10 % 2);
        JobBuilder job = instance.getBean(JobClient.class).job("book", number).concurrencyKey("k");
        ids.add(
            new TransactionTemplate(instance.getBean(PlatformTransactionManager.class))
                .execute(_ -> job.submit()));
      }

      JobClient client = instances.getFirst().getBean(JobClient.class);
      for (JobId id : ids) {
        client.await(id, TestApplications.PATIENCE);
        client.delete(id);
      }

      assertThat(Ledger.BOOKED).isEqualTo(IntStream.range(0, 100).boxed().toList());
    }
  }

  static class Ledger {
    static final List<Integer> BOOKED = new CopyOnWriteArrayList<>();

    @JobHandler("book")
    void book(int number) {
      BOOKED.add(number);
    }
  }
}
