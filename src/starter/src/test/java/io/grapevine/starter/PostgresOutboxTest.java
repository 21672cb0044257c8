package io.grapevine.starter;

import io.grapevine.storage.sql.TestPostgres;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;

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
}
