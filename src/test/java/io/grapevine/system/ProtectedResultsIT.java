package io.grapevine.system;

import static io.grapevine.testing.Deployment.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.starter.Peer;
import io.grapevine.testing.Deployment;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * How clients meet the protection of results over HTTP. Three results of 400 KB exceed the limit.
 */
class ProtectedResultsIT {
  private static final String PEER = "server";
  private static final String ADA = "a".repeat(32);
  private static final String BOB = "b".repeat(32);
  private static final String ADMIN = "c".repeat(32);

  private Deployment deployment;
  private List<String> jobs;
  private String dead;

  @BeforeEach
  void fillTheLimit(@TempDir Path data) {
    deployment = new Deployment(data);
    deployment.start(
        PEER,
        "jdbc:sqlite:" + data.resolve("store.db"),
        List.of(
            "--grapevine.storage.max-results-size=1MB",
            "--grapevine.access.keys.ada.key=" + ADA,
            "--grapevine.access.keys.ada.right=submit",
            "--grapevine.access.keys.bob.key=" + BOB,
            "--grapevine.access.keys.bob.right=submit",
            "--grapevine.access.keys.boss.key=" + ADMIN,
            "--grapevine.access.keys.boss.right=admin"));
    String expiring = "{\"type\":\"unserved\",\"payload\":1,\"timeout\":\"10ms\"}";
    dead = deployment.post(PEER, "jobs", ADA, expiring, "Prefer", "wait=60").path("id").asString();
    jobs = Stream.of("x", "y", "z").map(this::largeResult).toList();
    await().atMost(PATIENCE).until(() -> submit(ADA).statusCode() == 429);
  }

  @AfterEach
  void stop() {
    deployment.close();
  }

  @Test
  void clientThatStoresMostIsRefusedUntilItReleasesItsJobs() {
    assertThat(submit(ADA).body()).contains("grapevine release", "kept-at-least");
    assertThat(submit(BOB).statusCode()).isEqualTo(202);
    assertThat(deployment.post(PEER, "jobs/release?label=size=large", BOB, "").path("items"))
        .isEmpty();

    JsonNode answer = deployment.post(PEER, "jobs/release?label=size=large", ADA, "");

    assertThat(answer.path("items").findValuesAsString("id")).isEqualTo(jobs);
    await().atMost(PATIENCE).until(() -> submit(ADA).statusCode() == 202);
  }

  @Test
  void deadJobCanBeRetriedAtTheLimit() {
    JsonNode retry = deployment.post(PEER, "jobs/" + dead + "/retry", ADA, "");

    assertThat(retry.path("retryOf").asString()).isEqualTo(dead);
  }

  @Test
  void resultLosesItsProtectionOnlyWhenItsOwnerDownloadsItWhole() {
    String kept = jobs.getFirst();
    assertThat(deployment.send(result(kept, ADA).HEAD()).statusCode()).isEqualTo(200);
    assertThat(deployment.send(result(kept, ADA).header("Range", "bytes=1-")).statusCode())
        .isEqualTo(206);
    assertThat(deployment.send(result(kept, ADMIN)).statusCode()).isEqualTo(200);

    assertThat(deployment.send(result(jobs.getLast(), ADA)).statusCode()).isEqualTo(200);

    awaitEviction(jobs.getLast());
    assertThat(deployment.bean(PEER, Peer.class).backend().fileUsage().protectedBytes())
        .isGreaterThan(800_000);
    assertThat(submit(ADA).statusCode()).isEqualTo(202);
  }

  @Test
  void resultThatIsASingleFileLosesItsProtectionToo() {
    HttpRequest.Builder upload =
        deployment
            .to(PEER, "queues/echo/jobs", BOB)
            .header("Content-Type", "application/json")
            .header("Content-Disposition", "attachment; filename=a.json")
            .header("Prefer", "wait=60")
            .POST(BodyPublishers.ofString('"' + "p".repeat(200_000) + '"'));
    JsonNode answer = JsonMapper.shared().readTree(deployment.send(upload).body());
    assertThat(answer.at("/result/files/0/name").asString("")).as("%s", answer).isEqualTo("a.json");
    String job = answer.path("id").asString();

    assertThat(deployment.send(result(job, BOB)).statusCode()).isEqualTo(200);

    awaitEviction(job);
  }

  /** It asks only for the head, because the eviction would cut a download off. */
  private void awaitEviction(String job) {
    await()
        .atMost(PATIENCE)
        .until(() -> deployment.send(result(job, ADMIN).HEAD()).statusCode() == 410);
  }

  private String largeResult(String letter) {
    String job =
        """
        {"type":"echo","payload":"%s","labels":{"size":"large"}}
        """
            .formatted(letter.repeat(400_000));
    return deployment.post(PEER, "jobs", ADA, job, "Prefer", "wait=60").path("id").asString();
  }

  private HttpResponse<String> submit(String key) {
    return deployment.send(
        deployment
            .to(PEER, "jobs", key)
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString("{\"type\":\"unserved\",\"payload\":1}")));
  }

  private HttpRequest.Builder result(String job, String key) {
    return deployment.to(PEER, "jobs/" + job + "/result", key);
  }
}
