package io.grapevine.storage.jobs;

import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.TestPostgres;

class PostgresMigrationTest extends MigrationContract {
  @Override
  String url() {
    return TestPostgres.freshUrl();
  }

  @Override
  Dialect dialect() {
    return Dialect.POSTGRESQL;
  }

  @Override
  String bytes(String digits) {
    return "'\\x" + digits + "'::bytea";
  }
}
