package io.grapevine.rest.replicas;

import static io.grapevine.testing.Deployment.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.grapevine.job.Digest;
import io.grapevine.testing.Deployment;
import io.grapevine.testing.Deployment.Events;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** What three replicas show their clients, whether or not they share a database. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init") // JUnit calls startReplicas first.
abstract class ReplicasContract {
  static final String ADMIN = "admin-0123456789abcdef";
  static final String ANN = "ann-0123456789abcdefgh";
  static final String BOB = "bob-0123456789abcdefgh";
  static final List<String> REPLICAS = List.of("a", "b", "c");

  Deployment peers;
  private RSAKey issuer;
  private Path issuerFile;

  /** The URL of the database of a replica. */
  abstract String database(String replica);

  @BeforeAll
  void startReplicas(@TempDir Path data) throws Exception {
    peers = new Deployment(data);
    issuer = new RSAKeyGenerator(2048).generate();
    issuerFile =
        Files.writeString(
            data.resolve("issuer.pem"),
            "-----BEGIN PUBLIC KEY-----\n%s\n-----END PUBLIC KEY-----\n"
                .formatted(Base64.getEncoder().encodeToString(issuer.toPublicKey().getEncoded())));
    REPLICAS.forEach(this::start);
    List<Digest> key = List.of(Digest.of(ANN.getBytes(UTF_8)));
    for (String name : REPLICAS) {
      await().atMost(PATIENCE).until(() -> peers.service(name).others().replicas(key).size() == 2);
      // The first call of a replica loads its classes, and may take longer than a list waits.
      await().atMost(PATIENCE).until(() -> missing(peers.get(name, "jobs", ANN)).isEmpty());
    }
  }

  @AfterAll
  void stopReplicas() {
    if (peers != null) {
      peers.close();
    }
  }

  void start(String name) {
    peers.start(
        name,
        database(name),
        List.of(
            "--grapevine.jobs.hand-over=true",
            "--spring.security.oauth2.resourceserver.jwt.public-key-location=file:" + issuerFile,
            "--spring.security.oauth2.resourceserver.jwt.audiences=grapevine",
            "--grapevine.access.keys.root.key=" + ADMIN,
            "--grapevine.access.keys.root.right=admin",
            "--grapevine.access.keys.ann.key=" + ANN,
            "--grapevine.access.keys.ann.right=submit",
            "--grapevine.access.keys.bob.key=" + BOB,
            "--grapevine.access.keys.bob.right=submit"));
  }

  @Test
  @Order(1)
  void listAndStreamHaveEachJobOnceAndTheCursorWorksAtEveryReplica() throws Exception {
    try (Events stream = peers.follow("a", "", ANN, "")) {
      List<String> jobs = new ArrayList<>();
      for (int i = 0; i < 9; i++) {
        jobs.add(submit(REPLICAS.get(i % 3), ANN, "nine"));
      }
      jobs.sort(Comparator.reverseOrder());

      List<String> seen = new ArrayList<>();
      String cursor = "";
      for (int i = 0; i < 5; i++) {
        JsonNode page = peers.get(REPLICAS.get(i % 3), "jobs?limit=2" + cursor, ANN);
        assertThat(missing(page)).isEmpty();
        assertThat(page.path("nextCursor").isNull()).isEqualTo(i == 4);
        seen.addAll(ids(page));
        cursor = "&cursor=" + page.path("nextCursor").asString("");
      }

      assertThat(seen).isEqualTo(jobs);
      await().atMost(PATIENCE).until(() -> succeeded(stream).containsAll(jobs));
      assertThat(stream.all().element().name()).isEqualTo("reload");
      assertThat(stream.named("reload")).hasSize(1);
      assertThat(stream.named("partial")).isEmpty();
    }
  }

  @Test
  @Order(2)
  void countsAreTheSumOfAllReplicas() {
    for (String replica : REPLICAS) {
      JsonNode minutes = peers.get(replica, "activity", ANN);
      assertThat(
              minutes
                  .path("items")
                  .valueStream()
                  .mapToInt(one -> one.path("finished").asInt())
                  .sum())
          .isEqualTo(9);
      assertThat(missing(minutes)).isEmpty();
    }
  }

  @Test
  @Order(2)
  void tokenOfThePageWorksAtEveryReplica() throws Exception {
    String link = post("a", "session/links", ANN).path("fragment").asString();
    String token =
        post("b", "session/tokens", link.substring("#login=".length())).path("token").asString();

    for (String replica : REPLICAS) {
      JsonNode page = peers.get(replica, "jobs", token);
      assertThat(ids(page)).isEqualTo(ids(peers.get(replica, "jobs", ANN)));
      assertThat(missing(page)).isEmpty();
    }
  }

  @Test
  @Order(3)
  void eachReplicaAppliesTheFiltersAndTheRightsOfTheClient() throws Exception {
    try (Events stream = peers.follow("a", "?label=test=rights", BOB, "")) {
      String ofAnn = submit("b", ANN, "rights");
      String other = submit("b", BOB, "other");
      String ofBob = submit("b", BOB, "rights");

      assertThat(ids(peers.get("a", "jobs", BOB))).containsExactly(ofBob, other);
      assertThat(labelled("c", ADMIN, "rights")).containsExactly(ofBob, ofAnn);
      assertThat(ids(peers.get("c", "jobs?search=test%3Dother", ADMIN))).containsExactly(other);
      await().atMost(PATIENCE).until(() -> succeeded(stream).contains(ofBob));
      assertThat(stream.named("job")).map(job -> job.path("id").asString()).containsOnly(ofBob);
    }
  }

  @Test
  @Order(4)
  void clientWithATokenSeesItsOwnJobsAtAllReplicas() throws Exception {
    String ofCarol = submit("b", token("carol", "submit"), "token");
    String ofDave = submit("c", token("dave", "submit"), "token");

    assertThat(ids(peers.get("a", "jobs", token("carol", "read")))).containsExactly(ofCarol);
    assertThat(labelled("a", token("eve", "admin"), "token"))
        .containsExactlyInAnyOrder(ofCarol, ofDave);
  }

  @Test
  @Order(5)
  void listsHaveTheBatchesAndLiveJobsOfOtherReplicas() {
    String batch = id(peers.post("b", "batches", ANN, "{\"type\":\"echo\",\"items\":[1,2]}"));
    var _ = peers.post("c", "jobs/live", ANN, job("echo", "live"));

    assertThat(ids(peers.get("a", "batches", ANN))).containsExactly(batch);
    assertThat(ids(peers.get("a", "batches", BOB))).isEmpty();
    assertThat(labelled("a", ANN, "live")).hasSize(1);
  }

  @Test
  @Order(6)
  void streamResumesAtAnotherReplicaWithoutAGap() throws Exception {
    String lastEventId;
    try (Events first = peers.follow("a", "?label=test=resumed", ANN, "")) {
      String before = submit("c", ANN, "resumed");
      await().atMost(PATIENCE).until(() -> succeeded(first).contains(before));
      lastEventId = List.copyOf(first.all()).getLast().id();
    }
    List<String> missed = REPLICAS.stream().map(one -> submit(one, ANN, "resumed")).toList();

    try (Events second = peers.follow("b", "?label=test=resumed", ANN, lastEventId)) {
      await().atMost(PATIENCE).until(() -> succeeded(second).containsAll(missed));
      assertThat(second.named("reload")).isEmpty();
    }
  }

  @Test
  @Order(7)
  void cancellationWorksAtEveryReplica() {
    String job = id(peers.post("b", "jobs", BOB, job("unserved", "cancel")));
    String batch = id(peers.post("c", "batches", BOB, "{\"type\":\"unserved\",\"items\":[1]}"));

    for (String path : List.of("jobs/" + job, "batches/" + batch)) {
      var _ = peers.post("a", path + "/cancel", BOB, "");

      assertThat(peers.get("a", path, BOB).path("status").asString()).isEqualTo("CANCELLED");
    }
  }

  private String token(String subject, String scope) throws Exception {
    SignedJWT token =
        new SignedJWT(
            new JWSHeader(JWSAlgorithm.RS256),
            new JWTClaimsSet.Builder()
                .subject(subject)
                .audience("grapevine")
                .claim("scope", scope)
                .build());
    token.sign(new RSASSASigner(issuer));
    return token.serialize();
  }

  static String job(String type, String label) {
    return "{\"type\":\"%s\",\"payload\":1,\"timeout\":\"PT1H\",\"labels\":{\"test\":\"%s\"}}"
        .formatted(type, label);
  }

  String submit(String peer, String key, String label) {
    return id(peers.post(peer, "jobs", key, job("echo", label)));
  }

  private JsonNode post(String peer, String path, String key) {
    return JsonMapper.shared().readTree(peers.post(peer, path, key, ""));
  }

  static String id(String json) {
    return JsonMapper.shared().readTree(json).path("id").asString();
  }

  List<String> labelled(String peer, String key, String label) {
    return ids(peers.get(peer, "jobs?label=test=" + label, key));
  }

  static List<String> ids(JsonNode page) {
    return page.path("items").valueStream().map(item -> item.path("id").asString()).toList();
  }

  static List<String> succeeded(Events stream) {
    return stream.named("job").stream()
        .filter(job -> job.path("status").asString().equals("SUCCEEDED"))
        .map(job -> job.path("id").asString())
        .toList();
  }

  /** The names of the missing replicas. */
  static List<String> missing(JsonNode answer) {
    List<String> names =
        answer
            .required("missingReplicas")
            .valueStream()
            .map(one -> one.path("name").asString(""))
            .toList();
    assertThat(answer.required("partial").asBoolean()).isEqualTo(!names.isEmpty());
    return names;
  }

  /** The replicas that the stream has named last as missing. */
  static List<String> missing(Events stream) {
    List<JsonNode> events = stream.named("partial");
    return events.isEmpty() ? List.of() : missing(events.getLast());
  }
}
