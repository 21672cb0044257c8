package io.grapevine.rest.replicas;

import static io.grapevine.testing.Deployment.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.testing.Deployment.Events;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Replicas that share one database. */
class PostgresReplicasIT extends ReplicasContract {
  private String url = "";

  @Override
  String database(String replica) {
    if (url.isEmpty()) {
      url = TestPostgres.freshUrl();
    }
    return url;
  }

  @Test
  @Order(10)
  void replicaThatHasEndedItsLeaseIsNotMissingAndItsJobsStay() throws Exception {
    try (Events stream = peers.follow("a", "", ANN, "")) {
      String waiting = id(peers.post("c", "jobs", ANN, job("nobody-does-this", "stopped")));

      peers.stop("c");

      await().atMost(PATIENCE).until(() -> stream.named("reload").size() == 2);
      await().atMost(PATIENCE).until(() -> missing(stream).isEmpty());
      await().atMost(PATIENCE).until(() -> missing(peers.get("a", "jobs", ANN)).isEmpty());
      assertThat(labelled("a", ANN, "stopped")).containsExactly(waiting);
    }
  }
}
