package io.grapevine.models.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.UsageStore;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.testing.Deployment;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UsageOfReplicasIT {
  private static final String ANN = "ann-0123456789abcdefgh";

  @Test
  void usageCountsEachDatabaseOnceAndOnlyTheClientsOwnTokens(@TempDir Path data) {
    String shared = TestPostgres.freshUrl();
    try (Deployment peers = new Deployment(data)) {
      Map<String, Integer> tokens = Map.of("a", 1, "b", 10, "alone", 100);
      tokens.forEach(
          (name, input) -> {
            String database = name.equals("alone") ? peers.ownDatabase(name) : shared;
            peers.start(name, database, List.of("--grapevine.access.keys.ann.key=" + ANN));
            for (String client : List.of("ann", "bob")) {
              peers
                  .bean(name, UsageStore.class)
                  .add(
                      LocalDate.now(ZoneOffset.UTC),
                      new UsageStore.Use(client, "model", "machine", 1, input, 0));
            }
          });

      for (String name : tokens.keySet()) {
        await()
            .atMost(Deployment.PATIENCE)
            .untilAsserted(
                () -> {
                  var usage = peers.get(name, "usage?days=2", ANN);
                  assertThat(usage.path("items").findValuesAsString("input"))
                      .containsExactly("111");
                  assertThat(usage.required("partial").asBoolean()).isFalse();
                });
      }
    }
  }
}
