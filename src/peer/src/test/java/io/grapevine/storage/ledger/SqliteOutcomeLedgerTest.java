package io.grapevine.storage.ledger;

import io.grapevine.storage.sql.Database;

class SqliteOutcomeLedgerTest extends SqlOutcomeLedgerContract {
  @Override
  String freshUrl() {
    return Database.MEMORY;
  }
}
