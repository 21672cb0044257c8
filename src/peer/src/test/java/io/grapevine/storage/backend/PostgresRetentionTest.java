package io.grapevine.storage.backend;

import io.grapevine.storage.sql.TestPostgres;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class PostgresRetentionTest extends RetentionTest {
  @Override
  String url() {
    return TestPostgres.freshUrl();
  }
}
