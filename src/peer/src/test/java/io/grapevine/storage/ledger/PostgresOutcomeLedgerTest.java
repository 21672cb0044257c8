package io.grapevine.storage.ledger;

import io.grapevine.storage.sql.TestPostgres;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class PostgresOutcomeLedgerTest extends SqlOutcomeLedgerContract {
  @Override
  String freshUrl() {
    return TestPostgres.freshUrl();
  }
}
