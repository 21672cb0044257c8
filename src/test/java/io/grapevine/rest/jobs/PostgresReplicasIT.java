package io.grapevine.rest.jobs;

import static io.grapevine.testing.Deployment.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.AwardToken;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.backend.JobStores;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.testing.Deployment;
import io.grapevine.testing.Deployment.Events;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.WebhookReceiver;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import tools.jackson.databind.JsonNode;

/**
 * Requesters that share one PostgreSQL database answer for each other's jobs. The peers "a" and "b"
 * run throughout, and some tests start a third one. Their leases last a day, so whatever happens
 * within a test is caused by a notification, and not by the periodic look at the leases.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init") // JUnit calls startRequesters first.
class PostgresReplicasIT {
  private static final String ANN = "ann-0123456789abcdefgh";
  private static final String BOB = "bob-0123456789abcdefgh";
  private static final String ECHO = "{\"type\":\"echo\",\"payload\":1}";

  /** No worker has this work type, so the job ends only when a test cancels it. */
  private static final String STUCK = "{\"type\":\"unserved\",\"payload\":1,\"timeout\":\"1h\"}";

  private Path data;
  private String database;
  private Deployment peers;

  /** The server that does the work of the type "remote". */
  private WebhookReceiver endpoint;

  @BeforeAll
  void startRequesters(@TempDir Path folder) throws IOException {
    data = folder;
    database = TestPostgres.freshUrl();
    endpoint = new WebhookReceiver();
    peers = new Deployment(data);
    start("a");
    start("b");
  }

  @AfterAll
  void stopRequesters() {
    if (peers != null) {
      peers.close();
      endpoint.close();
    }
  }

  @Test
  void listHasTheJobsOfAllRequestersAndItsCursorWorksAtEach() {
    String job = "{\"type\":\"echo\",\"payload\":1,\"labels\":{\"test\":\"list\"}}";
    List<String> jobs = List.of(submit("a", job), submit("b", job), submit("a", job));
    String query = "jobs?label=test=list&limit=2";

    JsonNode first = peers.get("a", query, ANN);
    JsonNode second = peers.get("b", query + "&cursor=" + first.path("nextCursor").asString(), ANN);

    assertThat(Stream.concat(ids(first), ids(second))).containsExactlyInAnyOrderElementsOf(jobs);
    assertThat(ids(peers.get("b", query, BOB))).isEmpty();
  }

  @Test
  void streamOfAllJobsShowsTheChangesAtAnotherRequester() {
    try (Events stream = peers.follow("a", "jobs/events", ANN)) {
      await().atMost(PATIENCE).until(() -> !stream.named("reload").isEmpty());

      String job = submit("b", ECHO);

      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  stream.named("job").stream()
                      .anyMatch(one -> id(one).equals(job) && status(one).equals("SUCCEEDED")));
    }
  }

  @Test
  void streamOfAllJobsAsksForAReloadWhenNotificationsMayHaveBeenLost() {
    try (Events atA = peers.follow("a", "jobs/events", ANN);
        Events atB = peers.follow("b", "jobs/events", ANN)) {
      List<Events> streams = List.of(atA, atB);
      await().atMost(PATIENCE).until(() -> streams.stream().allMatch(one -> reloads(one) == 1));

      TestPostgres.disconnectListeners(database);

      await().atMost(PATIENCE).until(() -> streams.stream().allMatch(one -> reloads(one) == 2));
    }
  }

  @Test
  void streamOfOneJobFollowsItAtAnotherRequester() {
    String job = submit("b", STUCK);
    try (Events stream = peers.follow("a", "jobs/" + job + "/events", ANN)) {
      await().atMost(PATIENCE).until(() -> kinds(stream).contains("SUBMITTED"));

      cancel("b", "jobs/" + job);

      await().atMost(PATIENCE).until(() -> kinds(stream).contains("CONCLUDED"));
    }
  }

  @Test
  void idempotencyKeyGivesOneJobAtAllRequestersAlsoAtTheSameMoment() {
    List<CompletableFuture<String>> answers =
        Stream.of("a", "b", "a", "b", "a", "b")
            .map(
                peer ->
                    CompletableFuture.supplyAsync(
                        () -> id(peers.post(peer, "jobs", ANN, ECHO, "Idempotency-Key", "once")),
                        Thread::startVirtualThread))
            .toList();

    assertThat(answers.stream().map(CompletableFuture::join).distinct()).hasSize(1);
  }

  @Test
  void loginAndLogoutHoldAtAllRequesters() {
    String fragment = peers.post("a", "session/links", ANN, "").path("fragment").asString();
    String link = fragment.substring("#login=".length());

    String token = peers.post("b", "session/tokens", link, "").path("token").asString();

    assertThat(peers.get("a", "session", token).path("name").asString()).isEqualTo("ann");
    assertThat(statusCode(peers.to("a", "session/tokens", link).POST(BodyPublishers.noBody())))
        .isEqualTo(401);
    assertThat(statusCode(peers.to("a", "session/tokens", token).DELETE())).isEqualTo(204);
    assertThat(statusCode(peers.to("b", "session", token))).isEqualTo(401);
  }

  @Test
  void cancellationReachesTheRequesterOfTheJob() {
    String job = "jobs/" + submit("b", STUCK);
    assertThat(statusCode(peers.to("a", job + "/cancel", BOB).POST(BodyPublishers.noBody())))
        .isEqualTo(404);

    cancel("a", job);

    awaitStatus("b", job, "CANCELLED");
  }

  @Test
  void batchShowsItsProgressAndStreamsItsResultsAtAnotherRequester() {
    String items = "{\"type\":\"echo\",\"items\":[1,{\"delay\":\"PT60S\"}]}";
    String id = id(peers.post("b", "batches", ANN, items));
    String batch = "jobs/" + id;

    await()
        .atMost(PATIENCE)
        .until(() -> peers.get("a", batch, ANN).findValuesAsString("succeeded").contains("1"));
    assertThat(peers.get("a", batch, ANN).hasNonNull("finishedAt")).isFalse();

    try (Stream<String> lines =
        peers.lines(peers.to("a", "batches/" + id + "/results?follow=true", ANN))) {
      Iterator<String> results = lines.filter(line -> !line.isBlank()).iterator();
      assertThat(results.next()).contains("\"item\":1", "\"result\":1");
      cancel("a", batch);
      assertThat(results.next()).contains("\"item\":2", "\"failure\"");
    }
  }

  @Test
  void resultsOfABatchThatWaitsInTheStoreAreFollowedUntilItsEnd() {
    String items = "{\"type\":\"late\",\"items\":[1,2]}";
    String results = "batches/" + id(peers.post("b", "batches", ANN, items)) + "/results";
    assertThat(peers.send(peers.to("a", results, ANN)).body()).isEmpty();

    try (Stream<String> atA = peers.lines(peers.to("a", results + "?follow=true", ANN));
        Stream<String> atB = peers.lines(peers.to("b", results + "?follow=true", ANN))) {
      start("c", "--grapevine.process.commands.late.arguments=cat");

      for (Stream<String> lines : List.of(atA, atB)) {
        assertThat(lines.filter(line -> !line.isBlank()))
            .hasSize(2)
            .noneMatch(line -> line.contains("failure"));
      }
    } finally {
      peers.stop("c");
    }
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void runningJobOfARequesterThatStopsRunsOnceAndItsTokenStaysSecret(CapturedOutput log)
      throws IOException {
    start("c", "--grapevine.roles=requester");
    endpoint.answer(WebhookReceiver.HANG);
    String id = startHangingJobAt("c");
    String job = "jobs/" + id;
    int calls = endpoint.requests().size();

    peers.stop("c");

    await()
        .atMost(PATIENCE)
        .until(
            () -> peers.get("a", job, ANN).path("requesterName").asString(""),
            Set.of("a", "b")::contains);
    endpoint.answerLatest(200);
    awaitStatus("a", job, "SUCCEEDED");
    assertThat(peers.get("a", job, ANN).path("attempts")).hasSize(1);
    assertThat(endpoint.requests()).hasSize(calls);
    List<String> shown = new ArrayList<>(List.of(endpoint.requests().toString()));
    for (String path : List.of(job, "jobs")) {
      shown.add(peers.get("b", path, ANN).toString());
    }
    try (Events stream = peers.follow("b", job + "/events", ANN)) {
      await().atMost(PATIENCE).until(() -> kinds(stream).contains("CONCLUDED"));
      assertThat(kinds(stream)).contains("AWARDED", "RESUMED");
      shown.add(stream.all().toString());
    }
    assertThat(log.getAll()).contains("jobs over from");
    assertThat(shown + log.getAll()).doesNotContain(spellingsOfToken(id));
  }

  /** Any requester may claim a job from the store, so this submits until the given one has. */
  private String startHangingJobAt(String peer) {
    String job =
        "{\"type\":\"remote\",\"payload\":1,\"timeout\":\"1h\",\"delivery\":\"AT_MOST_ONCE\"}";
    for (int tries = 0; tries < 100; tries++) {
      int calls = endpoint.requests().size();
      String id = submit(peer, job);
      await().atMost(PATIENCE).until(() -> endpoint.requests().size() == calls + 1);
      if (peers.get(peer, "jobs/" + id, ANN).path("requesterName").asString("").equals(peer)) {
        return id;
      }
      cancel(peer, "jobs/" + id);
      awaitStatus(peer, "jobs/" + id, "CANCELLED");
    }
    throw new AssertionError(peer + " has claimed none of its jobs");
  }

  /** The token of a job's award as a number, in hexadecimal and in Base64. */
  private String[] spellingsOfToken(String job) {
    AwardToken token =
        peers.bean("a", JobReader.class).history(new JobId(UUID.fromString(job))).stream()
            .filter(JobEvent.Awarded.class::isInstance)
            .map(event -> ((JobEvent.Awarded) event).token())
            .findFirst()
            .orElseThrow();
    byte[] bytes = ByteBuffer.allocate(16).putLong(token.high()).putLong(token.low()).array();
    return new String[] {
      Long.toString(token.high()),
      Long.toHexString(token.high()),
      Base64.getEncoder().withoutPadding().encodeToString(bytes),
      Base64.getUrlEncoder().withoutPadding().encodeToString(bytes)
    };
  }

  @Test
  void waitingJobsOfARequesterThatStopsCanBeCancelledAnywhere() {
    start("c", "--grapevine.roles=requester");
    String first = "jobs/" + submit("c", STUCK);
    String second = "jobs/" + submit("c", STUCK);

    peers.stop("c");

    cancel("a", first);
    cancel("b", second);
    awaitStatus("b", first, "CANCELLED");
    awaitStatus("a", second, "CANCELLED");
  }

  @Test
  void everyRequesterSaysWhatAJobWaitsFor() {
    String id = submit("b", "{\"type\":\"missing\",\"payload\":1,\"timeout\":\"1h\"}");
    String job = "jobs/" + id;

    for (String peer : List.of("a", "b")) {
      assertThat(peers.get(peer, job, ANN).path("waitsFor").asString("")).isNotBlank();
      await()
          .atMost(PATIENCE)
          .until(() -> peers.get(peer, job, ANN).path("waitsFor").asString("").contains("missing"));
    }
    cancel("a", job);
  }

  @Test
  void callbacksOfARequesterThatStopsAreSentByTheOthers() throws IOException {
    start("c", "--grapevine.roles=requester");
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      String job = "{\"callback\":\"%s\",%s".formatted(receiver.url(), STUCK.substring(1));
      receiver.answer(503);
      String ended = "jobs/" + submit("c", job);
      String unfinished = "jobs/" + submit("c", job);
      cancel("c", ended);
      await().atMost(PATIENCE).until(() -> callback(ended).hasNonNull("lastError"));

      peers.stop("c");
      receiver.answer(200);
      cancel("a", unfinished);

      for (String each : List.of(ended, unfinished)) {
        await()
            .atMost(PATIENCE)
            .until(() -> callback(each).path("state").asString().equals("DELIVERED"));
      }
      String secret = peers.get("a", "session/callback-secret", ANN).path("secret").asString();
      assertThat(receiver.requests()).allMatch(request -> request.isSignedWith(secret));
    }
  }

  @Test
  void cancellationForADeadRequesterTakesEffectAfterItsLease() {
    String job = jobOfADeadRequester(1);

    assertThat(status(peers.post("a", job + "/cancel", ANN, ""))).isNotEqualTo("CANCELLED");

    // Only this requester looks at the leases often enough to notice the death.
    start("c", "--grapevine.roles=requester", "--grapevine.storage.lease=3s");
    try {
      awaitStatus("a", job, "CANCELLED");
    } finally {
      peers.stop("c");
    }
  }

  @Test
  void readsOfAnUnfinishedJobDoNotNeedItsRequester() {
    String job = jobOfADeadRequester(2);

    String results = job.replace("jobs/", "batches/") + "/results";
    assertThat(peers.send(peers.to("a", results, ANN)).body()).contains("batch-not-found");
    assertThat(statusCode(peers.to("a", job + "/payload", ANN))).isEqualTo(200);
  }

  @Test
  void peerOfAnotherNetworkIsRefusedAndKeepsNoOtherPeerOut() {
    String otherSecret = "--grapevine.network.secret-file=" + data.resolve("other-secret");

    assertThatThrownBy(() -> start("stranger", otherSecret))
        .hasStackTraceContaining("which is in another network");

    start("c", "--grapevine.roles=requester");
    peers.stop("c");
  }

  private void start(String name, String... further) {
    List<String> settings =
        new ArrayList<>(
            List.of(
                "--grapevine.storage.lease=1d",
                "--grapevine.callbacks.allowed-networks=127.0.0.1/32",
                "--grapevine.http.endpoints.remote.url=" + endpoint.url(),
                // With a slot for every requester, no worker has to decline an award.
                "--grapevine.http.endpoints.remote.concurrency=8",
                "--grapevine.access.keys.ann.key=" + ANN,
                "--grapevine.access.keys.ann.right=submit",
                "--grapevine.access.keys.bob.key=" + BOB,
                "--grapevine.access.keys.bob.right=submit"));
    settings.addAll(List.of(further));
    peers.start(name, database, settings);
  }

  /** Leaves what a killed requester would: an unfinished job, and a lease that was not released. */
  private String jobOfADeadRequester(int number) {
    PeerId dead = Peers.numbered(number);
    Instant now = Instant.now();
    JobId id = JobId.of(dead, now.toEpochMilli(), 0, number);
    JobOptions options = JobSamples.OPTIONS.toBuilder().timeout(Duration.ofHours(1)).build();
    JobSpec spec =
        new JobSpec(id, new WorkType("unserved"), JobSamples.content("1"), options, null, "ann");
    JobStoreConfig config =
        JobStores.config(Duration.ofDays(1), 1_000, 1 << 20, Duration.ofSeconds(1));
    SqlJobStore jobStore;
    try (Database store = Database.open(DatabaseConfig.of(database))) {
      jobStore = JobStores.open(store, dead, config, InstantSource.system());
      Intakes.admit(jobStore, new JobEvent.Submitted(id, now, spec, dead), null, null).join();
    }
    jobStore.close(); // Without its database, it only ends its threads.
    return "jobs/" + id;
  }

  private String submit(String peer, String job) {
    return id(peers.post(peer, "jobs", ANN, job));
  }

  private void cancel(String peer, String path) {
    var _ = peers.post(peer, path + "/cancel", ANN, "");
  }

  private void awaitStatus(String peer, String path, String expected) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(status(peers.get(peer, path, ANN))).isEqualTo(expected));
  }

  private JsonNode callback(String path) {
    return peers.get("a", path, ANN).path("callbackStatus");
  }

  private int statusCode(HttpRequest.Builder request) {
    return peers.send(request).statusCode();
  }

  private static String id(JsonNode job) {
    return job.path("id").asString();
  }

  private static String status(JsonNode job) {
    return job.path("status").asString();
  }

  private static Stream<String> ids(JsonNode page) {
    return page.path("items").valueStream().map(PostgresReplicasIT::id);
  }

  private static int reloads(Events stream) {
    return stream.named("reload").size();
  }

  private static List<String> kinds(Events stream) {
    return stream.all().stream().map(event -> event.data().path("kind").asString("")).toList();
  }
}
