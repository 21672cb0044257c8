package io.grapevine.rest.replicas;

import static io.grapevine.testing.Deployment.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.config.Peer;
import io.grapevine.coordination.HandOverStore.KnownReplica;
import io.grapevine.coordination.PeerHttp;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.access.KeyProofs;
import io.grapevine.storage.jobs.SqlJobJournal;
import io.grapevine.testing.Deployment.Events;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Replicas with a database each. */
class SqliteReplicasIT extends ReplicasContract {
  private static final String JOBS = "/api/v1/jobs";

  @Override
  String database(String replica) {
    return peers.ownDatabase(replica);
  }

  @Test
  @Order(10)
  void proofHoldsForOneListAndOneDirectionOnly() throws IOException {
    PeerId a = peers.service("a").names().self();
    PeerId b = peers.service("b").names().self();

    assertThat(statusAtB(new KeyProofs(b, a, JOBS).ofKey(ANN))).isEqualTo(200);
    assertThat(statusAtB("")).isEqualTo(401);
    assertThat(statusAtB(new KeyProofs(b, a, JOBS).ofKey("guessed"))).isEqualTo(401);
    assertThat(statusAtB(new KeyProofs(a, b, JOBS).ofKey(ANN))).isEqualTo(401);
    assertThat(statusAtB(new KeyProofs(b, a, "/api/v1/batches").ofKey(ANN))).isEqualTo(401);
  }

  private int statusAtB(String proof) throws IOException {
    Map<String, String> headers = Map.of(PeerHttp.PROOF, proof, PeerHttp.CLIENT, "root");
    PeerId b = peers.service("b").names().self();
    try (PeerHttp.Response response =
        peers.bean("a", PeerHttp.class).call(b, "GET", JOBS, headers, PATIENCE)) {
      return response.status();
    }
  }

  @Test
  @Order(11)
  void workersAndPeersWithOtherKeysAreNeitherListedNorMissed() {
    peers.start(
        "worker",
        database("worker"),
        List.of("--grapevine.roles=worker", "--grapevine.access.keys.ann.key=" + ANN));
    peers.start("open", database("open"), List.of("--grapevine.access.open=true"));
    peers.start("open2", database("open2"), List.of("--grapevine.access.open=true"));
    String ofOpen = submit("open", "any", "strangers");
    String ofAnn = submit("a", ANN, "strangers");

    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> {
              assertThat(labelled("worker", ANN, "strangers")).containsExactly(ofAnn);
              assertThat(labelled("open2", ADMIN, "strangers")).containsExactly(ofOpen);
            });
    assertThat(labelled("b", ADMIN, "strangers")).containsExactly(ofAnn);
    List.of("worker", "open", "open2").forEach(peers::stop);
    assertThat(missing(peers.get("b", "jobs", ANN))).isEmpty();
  }

  @Test
  @Order(12)
  void replicaThatRestartsIsMissingMeanwhileAndItsJobsAppearOnce() throws Exception {
    try (Events stream = peers.follow("b", "", ANN, "")) {
      String waiting = id(peers.post("c", "jobs", ANN, job("nobody-does-this", "restart")));
      String finished = submit("c", ANN, "restart");
      await().atMost(PATIENCE).until(() -> succeeded(stream).contains(finished));

      peers.stop("c");

      for (String list : List.of("jobs", "batches", "activity")) {
        assertThat(missing(peers.get("b", list, ANN))).as(list).containsExactly("c");
      }
      assertThat(labelled("b", ANN, "restart")).containsExactly(finished, waiting);
      await().atMost(PATIENCE).until(() -> missing(stream).equals(List.of("c")));

      start("c");

      await().atMost(PATIENCE).until(() -> missing(stream).isEmpty());
      assertThat(stream.named("reload")).hasSize(2);
      assertThat(missing(peers.get("b", "jobs", ANN))).isEmpty();
      assertThat(labelled("b", ANN, "restart")).containsExactly(finished, waiting);
      String later = submit("c", ANN, "later");
      await().atMost(PATIENCE).until(() -> succeeded(stream).contains(later));
    }
  }

  @Test
  @Order(13)
  void replicaThatJoinsIsFollowedAndLearnsWhichOnesAreMissing() throws Exception {
    peers.stop("c");
    try (Events stream = peers.follow("a", "", ANN, "")) {
      start("d");

      await().atMost(PATIENCE).until(() -> stream.named("reload").size() == 2);
      String job = submit("d", ANN, "joined");
      await().atMost(PATIENCE).until(() -> succeeded(stream).contains(job));
      assertThat(missing(stream)).containsExactly("c");
      await().atMost(PATIENCE).until(() -> missing(peers.get("d", "jobs", ANN)).size() == 1);
    }
  }

  @Test
  @Order(14)
  void replicaThatWasScaledAwayIsRememberedOverARestartButOnlyForMinutes() {
    List.of("d", "b", "a").forEach(peers::stop);

    start("a");

    assertThat(missing(peers.get("a", "jobs", ANN))).containsExactlyInAnyOrder("b", "c", "d");
    assertThat(((SqlJobJournal) peers.bean("a", Peer.class).journal()).handOvers().replicas())
        .map(KnownReplica::expires)
        .allMatch(Instant.now().plusSeconds(300)::isAfter);
  }
}
