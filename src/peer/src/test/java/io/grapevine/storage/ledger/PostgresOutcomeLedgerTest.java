package io.grapevine.storage.ledger;

import io.grapevine.storage.sql.TestPostgres;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PostgresOutcomeLedgerTest extends SqlOutcomeLedgerContract {
  @Override
  String freshUrl() {
    return TestPostgres.freshUrl();
  }

  @Test
  void peersThatShareAStoreCountEachOutcomeOnceAndAreNotifiedOfAllOutcomes() {
    checkThatPeersShareTheLedger();
  }
}
