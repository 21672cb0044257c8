package io.grapevine.storage.results;

import static io.grapevine.testing.CoordinationSamples.SELF;
import static io.grapevine.testing.CoordinationSamples.T0;
import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.job;
import static io.grapevine.testing.CoordinationSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.store.ResultStore;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Usage;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.StoredResult;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
class SqlResultStoreTest {
  static Stream<String> urls() {
    return Stream.of(Database.MEMORY, TestPostgres.freshUrl());
  }

  @ParameterizedTest
  @MethodSource("urls")
  void resultIsKeptForItsWorkerUntilItIsForgotten(String url) {
    try (Database database = Database.open(DatabaseConfig.of(url))) {
      ResultStore results = new SqlResultStore(database, SELF);
      Content picture = Content.of("image/png", new byte[300_000]);
      StoredResult forgotten = store(results, 1, content("one"));
      results.forget(forgotten.assignment());
      StoredResult large = store(results, 2, picture);
      StoredResult empty = store(results, 3, content(""));

      assertThat(results.recall().join()).containsExactlyInAnyOrder(large, empty);
      Content loaded = results.load(large.assignment()).join().orElseThrow();
      assertThat(Content.of(loaded.mediaType(), loaded.bytes().array())).isEqualTo(picture);
      assertThat(results.load(empty.assignment()).join()).contains(content(""));
      assertThat(results.load(forgotten.assignment()).join()).isEmpty();
      assertThat(new SqlResultStore(database, peer(1)).recall().join()).isEmpty();
    }
  }

  @ParameterizedTest
  @MethodSource("urls")
  void damagedRowHidesNoOtherResult(String url) {
    try (Database database = Database.open(DatabaseConfig.of(url))) {
      ResultStore results = new SqlResultStore(database, SELF);
      store(results, 1, content("one"));
      StoredResult intact = store(results, 2, content("two"));
      String sql = "UPDATE worker_results SET requester = 'damaged' WHERE attempt = 1";
      database.writer().submit(rows -> rows.add(TestSql.of(rows, sql))).join();

      assertThat(results.recall().join()).containsExactly(intact);
    }
  }

  @ParameterizedTest
  @MethodSource("urls")
  void damagedResultIsNotRead(String url) {
    try (Database database = Database.open(DatabaseConfig.of(url))) {
      ResultStore results = new SqlResultStore(database, SELF);
      StoredResult result = store(results, 1, content("one"));
      String sql = "UPDATE worker_results SET content = ?";
      database
          .writer()
          .submit(rows -> rows.add(TestSql.of(rows, sql, (Object) new byte[3])))
          .join();

      assertThatThrownBy(results.load(result.assignment())::join)
          .matches(DamagedDataException::isCauseOf);
    }
  }

  private static StoredResult store(ResultStore results, int number, Content result) {
    Assignment assignment =
        new Assignment(peer(7), new AttemptId(job(number), number), new ReservationId(-number));
    Usage usage = new Usage(Duration.ofMillis(5), 10, result.size());
    StoredResult about =
        new StoredResult(assignment, result.fingerprint(), result.inlineSize(), usage, T0);
    results.store(about, result).join();
    return about;
  }
}
