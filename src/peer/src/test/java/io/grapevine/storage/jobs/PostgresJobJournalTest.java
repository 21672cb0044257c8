package io.grapevine.storage.jobs;

import io.grapevine.storage.sql.TestPostgres;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class PostgresJobJournalTest extends SqlJobJournalContract {
  private final String url = TestPostgres.freshUrl();

  @Override
  String url() {
    return url;
  }
}
