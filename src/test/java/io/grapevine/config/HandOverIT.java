package io.grapevine.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.GrapevineApplication;
import io.grapevine.cli.CommandLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.coordination.HandOverStore;
import io.grapevine.coordination.HandOverStore.Transfer;
import io.grapevine.coordination.PrivateFiles;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.network.membership.Newcomer;
import io.grapevine.storage.jobs.SqlJobJournal;
import io.grapevine.testing.ItemLines;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * One story of whole peers with stores of their own: two replicas, which come and go, and a laptop.
 * Only the laptop is a worker, so jobs wait until it has joined.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HandOverIT {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final String ADMIN = "admin-0123456789abcdef";
  private static final String ANN = "ann-0123456789abcdefgh";
  private static final String BOB = "bob-0123456789abcdefgh";
  private static final String JOB =
      "{\"type\":\"echo\",\"payload\":1,\"timeout\":\"PT1H\",\"delivery\":\"AT_MOST_ONCE\"}";
  private static final String BATCH = "{\"type\":\"echo\",\"items\":[1,2,3]}";

  private final HttpClient client = HttpClient.newHttpClient();
  private final Map<String, ConfigurableApplicationContext> peers = new LinkedHashMap<>();
  private final Map<String, String> ids = new HashMap<>();

  @TempDir private static Path data;

  @BeforeAll
  void startTwoReplicas() throws Exception {
    PrivateFiles.createDirectoryOf(keyFile("first"));
    Membership.found(
        KeyFile.loadOrCreate(keyFile("first")), MembershipFile.beside(keyFile("first")));
    start("first");
    join("second");
  }

  @AfterAll
  void stop() {
    peers.values().forEach(ConfigurableApplicationContext::close);
    client.close();
  }

  @Test
  @Order(1)
  void equalRequestsAtSeveralPeersAtOnceAreOneJob() throws Exception {
    Map<String, String> bodies = Map.of("jobs", JOB, "batches", BATCH);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (String kind : bodies.keySet()) {
        List<Callable<String>> posts = new ArrayList<>();
        for (String peer : List.of("first", "second", "first", "second", "first", "second")) {
          posts.add(
              () ->
                  id(
                      post(
                          peer,
                          kind,
                          ANN,
                          kind,
                          bodies.getOrDefault(kind, ""),
                          "handling=strict")));
        }
        Set<String> answers = new HashSet<>();
        for (Future<String> answer : threads.invokeAll(posts)) {
          answers.add(answer.get());
        }
        assertThat(answers).as(kind).hasSize(1);
      }
    }
    assertThat(get("first", "jobs", ADMIN).path("items")).hasSize(1);
  }

  @Test
  @Order(2)
  void keyBelongsToItsClientAndItsRequest() throws Exception {
    String job = id(post("first", "jobs", ANN, "own", JOB, ""));
    assertThat(id(post("second", "jobs", BOB, "own", JOB, ""))).isNotEqualTo(job);
    assertThat(post("second", "jobs", ANN, "own", JOB.replace("PT1H", "PT2H"), "").statusCode())
        .isEqualTo(409);
  }

  @Test
  @Order(3)
  void replicaThatStopsHandsItsJobsOverWithKeysAndOwners() throws Exception {
    ids.put("job", id(post("second", "jobs", ANN, "job", JOB, "")));
    ids.put("batch", id(post("second", "batches", ANN, "batch", BATCH, "")));
    String finished = id(post("second", "jobs", ANN, "finished", JOB, ""));
    assertThat(send("second", "POST", "jobs/" + finished + "/cancel", ANN).statusCode())
        .isEqualTo(202);
    ids.put("unsent", id(post("second", "jobs", ANN, "unsent", JOB, "")));
    ids.put("unheard", id(post("second", "jobs", ANN, "unheard", JOB, "")));
    breakOff("unsent", false);
    breakOff("unheard", true);

    context("second").close();
    peers.remove("second");

    assertThat(id(post("first", "jobs", ANN, "job", JOB, ""))).isEqualTo(ids.get("job"));
    assertThat(id(post("first", "batches", ANN, "batch", BATCH, ""))).isEqualTo(ids.get("batch"));
    assertThat(id(post("first", "jobs", ANN, "finished", JOB, ""))).isEqualTo(finished);
    assertThat(get("first", "jobs/" + ids.get("job"), ANN).path("requesterName").asString())
        .isEqualTo("first");
    assertThat(send("first", "GET", "jobs/" + ids.get("job"), BOB).statusCode()).isEqualTo(404);
  }

  /** Leaves what a crash would: a job is given up, and its transfer has arrived or not. */
  private void breakOff(String name, boolean hasArrived) {
    JobId job = JobId.parse(ids.getOrDefault(name, "")).orElseThrow();
    Transfer transfer = new Transfer(UUID.randomUUID(), peer("first").peerId(), List.of(job));
    store("second").send(transfer);
    if (hasArrived) {
      var _ =
          store("first")
              .accept(
                  peer("second").peerId(),
                  transfer.id(),
                  List.of(store("second").read(job).orElseThrow()));
    }
  }

  @Test
  @Order(4)
  void peerThatIsOffBlocksOnlyItsOwnKeysAndIsNamed() throws Exception {
    HttpResponse<String> repeated = post("first", "jobs", ANN, "unsent", JOB, "");
    assertThat(repeated.statusCode()).as(repeated.body()).isEqualTo(503);
    assertThat(repeated.body()).contains(ids.get("unsent"));

    assertThat(post("first", "jobs", ANN, "fresh", JOB, "handling=strict").statusCode())
        .isEqualTo(503);
    HttpResponse<String> fresh = post("first", "jobs", ANN, "fresh", JOB, "");
    ids.put("fresh", id(fresh));
    assertThat(fresh.headers().firstValue("Idempotency-Warning").orElse(""))
        .startsWith("second could not be asked");
  }

  @Test
  @Order(5)
  void restartedPeerLearnsTheVerdictsAndFindsJobsAndKeys() throws Exception {
    start("second");
    await().atMost(PATIENCE).until(() -> store("second").unsettled().isEmpty());
    for (String name : List.of("job", "unsent", "unheard", "fresh")) {
      JobId job = JobId.parse(ids.getOrDefault(name, "")).orElseThrow();
      assertThat(store("second").has(job)).as(name).isEqualTo(name.equals("unsent"));
      assertThat(store("first").has(job)).as(name).isEqualTo(!name.equals("unsent"));
      assertThat(id(post("second", "jobs", ANN, name, JOB, ""))).isEqualTo(ids.get(name));
      assertThat(get("second", "jobs/" + job, ANN).path("outcomeOnly").asBoolean()).isFalse();
    }
  }

  @Test
  @Order(6)
  void newPeerTakesOverNoKeyAndAnswersForJobsThatHaveMoved() throws Exception {
    join("laptop");
    for (String name : List.of("job", "unsent")) {
      HttpResponse<String> repeated = post("laptop", "jobs", ANN, name, JOB, "wait=60");
      assertThat(id(repeated)).isEqualTo(ids.get(name));
      assertThat(repeated.statusCode()).isEqualTo(200);
      assertThat(send("laptop", "GET", "jobs/" + ids.get(name) + "/result", ANN).body())
          .isEqualTo("1");
    }
    assertThat(results("laptop", ids.get("batch"))).hasSize(3);
  }

  @Test
  @Order(7)
  void runningBatchMovesToANamedPeerWithTheResultsSoFar() throws Exception {
    String body = "{\"type\":\"echo\",\"items\":[1,{\"delay\":\"PT60S\"}]}";
    String batch = id(post("second", "batches", ANN, "running", body, ""));
    JobId id = JobId.parse(batch).orElseThrow();
    await()
        .atMost(PATIENCE)
        .until(() -> store("second").shares(id).stream().anyMatch(HandOverStore.SizedJob::isOver));
    String call = "jobs/" + batch + "/requester/" + peer("first").peerId();
    assertThat(send("second", "PUT", call, BOB).statusCode()).isEqualTo(404);

    HttpResponse<String> moved = send("second", "PUT", call, ANN);

    assertThat(moved.statusCode()).as(moved.body()).isEqualTo(204);
    assertThat(store("second").has(id)).isFalse();
    await()
        .atMost(PATIENCE)
        .until(
            () ->
                store("first").shares(id).stream()
                    .anyMatch(share -> share.id().mayBelongTo(peer("first").peerId())));
    assertThat(send("second", "POST", "batches/" + batch + "/cancel", ANN).statusCode())
        .isEqualTo(202);
    assertThat(results("second", batch))
        .hasSize(2)
        .map(ItemLines::bare)
        .contains("{\"item\":1,\"result\":1}");
  }

  @Test
  @Order(8)
  void laptopThatLeavesHandsItsJobsToAnAdministratorUnderItsOwnName() throws Exception {
    String waits =
        JOB.replace(
            "}",
            ",\"requirements\":{\"hard\":[{\"attribute\":\"a\",\"is\":\"EQUALS\",\"value\":\"b\"}]}}");
    String job = id(post("laptop", "jobs", ANN, "waits", waits, ""));
    PeerId laptop = peer("laptop").peerId();
    String calls =
        id(
            post(
                "laptop",
                "jobs",
                ANN,
                "calls",
                "{\"callback\":\"http://127.0.0.1:2/\"," + waits.substring(1),
                ""));
    String handOver = "jobs/" + calls + "/requester/" + peer("first").peerId();
    assertThat(send("laptop", "PUT", handOver, ANN).body()).contains("only a replica can sign");
    assertThat(send("laptop", "POST", "jobs/" + calls + "/cancel", ANN).statusCode())
        .isEqualTo(202);

    String command =
        waits.replace("\"echo\",\"payload\":1", "\"run\",\"payload\":{\"command\":[\"true\"]}");
    String withFiles = id(post("laptop", "jobs", ADMIN, "files", command, ""));
    assertThat(send("laptop", "POST", "network/leave", ADMIN).body())
        .contains("could not reach this machine", withFiles);
    assertThat(send("laptop", "POST", "jobs/" + withFiles + "/cancel", ADMIN).statusCode())
        .isEqualTo(202);
    await()
        .atMost(PATIENCE)
        .until(() -> get("laptop", "jobs/" + withFiles, ADMIN).hasNonNull("finishedAt"));

    assertThat(run("laptop", "leave")).contains("handed over: 1");

    assertThat(context("first").getBean(NetworkMembers.class).members()).doesNotContain(laptop);
    assertThat(
            peer("first")
                .journal()
                .find(JobId.parse(job).orElseThrow())
                .orElseThrow()
                .spec()
                .client())
        .isEqualTo("ann@" + laptop);
    await()
        .atMost(PATIENCE)
        .ignoreExceptions()
        .untilAsserted(
            () ->
                assertThat(get("second", "jobs/" + job, ADMIN).path("requesterName").asString())
                    .isEqualTo("first"));
    assertThat(send("first", "POST", "network/leave", ADMIN).statusCode()).isEqualTo(409);
  }

  private List<String> results(String peer, @Nullable String batch) throws Exception {
    return send(peer, "GET", "batches/" + batch + "/results?follow=true", ANN)
        .body()
        .lines()
        .filter(line -> !line.isBlank())
        .toList();
  }

  private static Path keyFile(String name) {
    return data.resolve(name).resolve("peer.key");
  }

  private static List<String> files(String name) {
    return List.of(
        "--grapevine.identity.key-file=" + keyFile(name),
        "--grapevine.access.key-file=" + keyFile(name).resolveSibling("access.key"));
  }

  private static String run(String name, String command) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, UTF_8);
    List<String> arguments = new ArrayList<>(files(name));
    arguments.addFirst(command);
    int status =
        new CommandLine(
                new Terminal(
                    Map.of("HOME", data.toString()),
                    data,
                    InputStream.nullInputStream(),
                    out,
                    out,
                    false))
            .run(arguments.toArray(String[]::new));
    assertThat(status).as(bytes.toString(UTF_8)).isNotPositive();
    return bytes.toString(UTF_8);
  }

  private void join(String name) throws Exception {
    PrivateFiles.createDirectoryOf(keyFile(name));
    Newcomer.join(
        context("first").getBean(NetworkMembers.class).invite(),
        KeyFile.loadOrCreate(keyFile(name)),
        MembershipFile.beside(keyFile(name)));
    start(name);
  }

  private void start(String name) {
    boolean isReplica = !name.equals("laptop");
    List<String> arguments = new ArrayList<>(files(name));
    arguments.addAll(
        List.of(
            "--server.port=0",
            "--grapevine.name=" + name,
            "--grapevine.roles=" + (isReplica ? "requester" : "requester,worker"),
            "--grapevine.jobs.hand-over=" + isReplica,
            "--grapevine.jobs.drain-limit=1s",
            "--grapevine.callbacks.allowed-networks=127.0.0.1/32:2",
            "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            "--grapevine.network.mdns=false",
            "--grapevine.storage.url=jdbc:sqlite:" + keyFile(name).resolveSibling("store.db")));
    Map.of("root", ADMIN, "ann", ANN, "bob", BOB)
        .forEach(
            (client, key) -> {
              arguments.add("--grapevine.access.keys.%s.key=%s".formatted(client, key));
              arguments.add(
                  "--grapevine.access.keys.%s.right=%s"
                      .formatted(client, key.equals(ADMIN) ? "admin" : "submit"));
            });
    peers.put(
        name,
        new SpringApplicationBuilder(GrapevineApplication.class)
            .run(arguments.toArray(String[]::new)));
    await()
        .atMost(PATIENCE)
        .until(
            () ->
                peers.keySet().stream()
                    .allMatch(one -> peer(one).coordination().workers().size() == peers.size()));
  }

  private ConfigurableApplicationContext context(String name) {
    return Objects.requireNonNull(peers.get(name));
  }

  private Peer peer(String name) {
    return context(name).getBean(Peer.class);
  }

  private HandOverStore store(String name) {
    return ((SqlJobJournal) peer(name).journal()).handOvers();
  }

  private static String id(HttpResponse<String> answer) {
    assertThat(answer.statusCode()).as(answer.body()).isIn(200, 202);
    String id = JsonMapper.shared().readTree(answer.body()).path("id").asString();
    assertThat(answer.headers().firstValue("Location").orElse("")).endsWith("/" + id);
    return id;
  }

  private HttpResponse<String> post(
      String peer, String path, String secret, String key, String body, String prefer)
      throws Exception {
    return client.send(
        to(peer, path, secret)
            .header("Content-Type", "application/json")
            .header("Idempotency-Key", key)
            .header("Prefer", prefer)
            .POST(BodyPublishers.ofString(body))
            .build(),
        BodyHandlers.ofString());
  }

  private JsonNode get(String peer, String path, String secret) throws Exception {
    HttpResponse<String> answer = send(peer, "GET", path, secret);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    return JsonMapper.shared().readTree(answer.body());
  }

  private HttpResponse<String> send(String peer, String method, String path, String secret)
      throws Exception {
    return client.send(
        to(peer, path, secret).method(method, BodyPublishers.noBody()).build(),
        BodyHandlers.ofString());
  }

  private HttpRequest.Builder to(String peer, String path, String secret) {
    String port = context(peer).getEnvironment().getProperty("local.server.port");
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/" + path))
        .header("Authorization", "Bearer " + secret)
        .timeout(PATIENCE);
  }
}
