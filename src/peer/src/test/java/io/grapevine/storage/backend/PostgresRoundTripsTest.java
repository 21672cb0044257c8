package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.relay;
import static io.grapevine.storage.backend.StoredJobs.SELF;
import static io.grapevine.storage.backend.StoredJobs.submitted;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.queue.Promotion;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A distant database makes each statement slow, so a list must not take one for each job. */
@Tag("slow")
class PostgresRoundTripsTest {
  private static final int JOBS = 100;
  private static final InstantSource CLOCK = InstantSource.fixed(START.plusSeconds(3_600));

  private final AtomicInteger statements = new AtomicInteger();

  enum Kind {
    UNIQUE_KEYS,
    CONCURRENCY_KEYS,
    ONE_WIDE_KEY,
    PREDECESSORS,
    ARRIVALS;

    JobOptionsBuilder apply(JobOptionsBuilder options, int number) {
      return switch (this) {
        case UNIQUE_KEYS -> options.uniqueKey("u" + number);
        case CONCURRENCY_KEYS -> options.concurrency(new Concurrency("c" + number, 1));
        case ONE_WIDE_KEY -> options.concurrency(new Concurrency("c", JOBS));
        case PREDECESSORS -> options.payloadFrom(job(number));
        case ARRIVALS -> options.uniqueKey("u" + number).after(List.of(job(number)));
      };
    }
  }

  @ParameterizedTest
  @EnumSource
  void listReachesItsLaneWithFewStatements(Kind kind) {
    List<JobEvent.Submitted> jobs =
        IntStream.rangeClosed(1, JOBS)
            .mapToObj(i -> submitted(JOBS + i, "ada", options -> kind.apply(options, i)))
            .toList();
    try (Database database =
            Database.open(
                DatabaseConfig.of(TestPostgres.freshUrl()),
                real -> () -> counting(Connection.class, real.connect()));
        SqlJobStore store = JobStores.open(database, SELF, StoredJobs.CONFIG, CLOCK)) {
      finishPredecessors(store);
      if (kind == Kind.ARRIVALS) {
        Digest request = Digest.of(new byte[1]);
        jobs.forEach(it -> relay(store, it, new JobRequest.Key("k" + it.job(), request)));
      }
      statements.set(0);

      if (kind != Kind.ARRIVALS) {
        Intakes.enqueueAll(store, jobs).join();
      }
      JobTables tables = new JobTables(SELF, database, CLOCK);
      database.writer().call(rows -> new Promotion(rows, tables, CLOCK.instant()).run()).join();

      assertThat(statements).hasValueBetween(1, 30);
      var ready =
          TestSql.reads(database).sql("SELECT count(*) FROM jobs WHERE waits_for = 'WORKER'");
      assertThat(ready.query(Integer.class).single()).isEqualTo(JOBS);
    }
  }

  private static void finishPredecessors(SqlJobStore store) {
    Content result = JobSamples.content("done");
    IntStream.rangeClosed(1, JOBS)
        .mapToObj(
            i ->
                Intakes.admit(store, submitted(i), null, null)
                    .thenComposeAsync(_ -> store.appendAll(StoredJobs.success(i, result), result)))
        .toList()
        .forEach(CompletableFuture::join);
  }

  private <T> T counting(Class<T> type, T real) {
    return type.cast(
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              if (method.getName().startsWith("execute")) {
                statements.incrementAndGet();
              }
              try {
                Object answer = method.invoke(real, arguments);
                return answer instanceof PreparedStatement statement
                    ? counting(PreparedStatement.class, statement)
                    : answer;
              } catch (InvocationTargetException failed) {
                throw failed.getCause();
              }
            }));
  }
}
