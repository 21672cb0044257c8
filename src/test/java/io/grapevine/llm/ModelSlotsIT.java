package io.grapevine.llm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.service.GrapevineService;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Two whole peers: one beside Ollama with three slots, one beside two llama.cpp with four and one.
 * The model servers answer when the test lets them.
 *
 * <p>A requester sends jobs ahead to a worker once such jobs have ended quickly there. Each test
 * that expects a job to wait at its requester therefore asks for the model by an alias of its own.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("nightly")
class ModelSlotsIT {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final String CHAT = "/v1/chat/completions";
  private static final int SLOTS = 8;

  private final HttpClient client = HttpClient.newHttpClient();
  private final List<FakeServer> servers = new ArrayList<>();
  private final List<ConfigurableApplicationContext> peers = new ArrayList<>();
  private final Semaphore answers = new Semaphore(0, true);

  @BeforeAll
  void startTwoPeers(@TempDir Path data) throws Exception {
    FakeServer ollama =
        new FakeServer()
            .json("/api/version", "{\"version\":\"0.40\"}")
            .json("/api/tags", "{\"models\":[{\"name\":\"m\"},{\"name\":\"rare\"}]}");
    FakeServer large = FakeServer.withModel("m").json("/props", "{\"total_slots\":4}");
    FakeServer small = FakeServer.withModel("m");
    servers.addAll(List.of(ollama, large, small));
    for (FakeServer server : servers) {
      server.slowJson(
          CHAT,
          out -> {
            answers.acquire();
            out.write("{}".getBytes(UTF_8));
          });
    }
    start(data.resolve("attic"), ollama.url().toString(), "--grapevine.inference.slots=3");
    start(
        data.resolve("cellar"),
        large.url() + "," + small.url(),
        "--grapevine.network.bootstrap=" + get("/api/v1/network").at("/addresses/0").asString());
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(get("/api/v1/workers").path("items"))
                    .filteredOn(worker -> worker.path("workTypes").toString().contains("inference"))
                    .hasSize(2));
  }

  @BeforeEach
  void forgetRequests() {
    servers.forEach(server -> server.requests().clear());
  }

  @AfterAll
  void stop() {
    answers.release(answers.getQueueLength());
    servers.forEach(FakeServer::close);
    client.shutdownNow();
    peers.reversed().forEach(ConfigurableApplicationContext::close);
  }

  @Test
  @Tag("slow")
  void eightChatsUseEightSlotsAndTheNinthWaitsAtItsRequester() {
    List<CompletableFuture<HttpResponse<String>>> chats = new ArrayList<>();
    for (int number = 0; number < SLOTS; number++) {
      chats.add(submit(CHAT, chat("chat", "Hi " + number)));
    }
    awaitChats(SLOTS);
    chats.add(submit(CHAT, chat("Chat:latest", "Hi")));
    awaitWaitingChat();

    assertThat(servers).map(server -> chats(server).size()).containsExactly(3, 4, 1);
    answers.release(chats.size());
    chats.forEach(ModelSlotsIT::assertSuccess);
  }

  @Test
  void callThatNoServerHasIsTriedOnceAtEachMachine() {
    // The requester must know both machines, however late their bids come.
    List<CompletableFuture<HttpResponse<String>>> chats = new ArrayList<>();
    nCopies(SLOTS, chat("m", "Hi")).forEach(chat -> chats.add(submit(CHAT, chat)));
    awaitChats(SLOTS);
    answers.release(SLOTS);
    chats.forEach(ModelSlotsIT::assertSuccess);

    JsonNode job = json(submit("/v1/rerank", "{\"model\":\"m\"}"));

    assertThat(job.path("status").asString()).isEqualTo("FAILED");
    assertThat(job.path("attempts").toString()).contains("attic", "cellar");
    assertThat(job.at("/failure/detail").asString()).contains("does not support this endpoint");
    assertThat(servers)
        .flatMap(FakeServer::requests)
        .filteredOn(one -> one.startsWith("/v1/rerank"))
        .hasSize(2);
  }

  @Test
  @Tag("slow")
  void chatRunsAtTheServerThatHasItsModel() {
    for (int number = 0; number < 6; number++) {
      answers.release();
      assertSuccess(submit(CHAT, chat("rare", "Hi")));
    }

    assertThat(servers).map(server -> chats(server).size()).containsExactly(6, 0, 0);
  }

  @Test
  @Tag("slow")
  void answerLargerThanAMegabyteIsStoredAsTheResult() throws Exception {
    String answer = "{\"data\":[%s1]}".formatted("0.5,".repeat(500_000));
    servers.forEach(server -> server.json("/v1/embeddings", answer));

    String id = json(submit("/v1/embeddings", "{\"model\":\"m\"}")).path("id").asString();

    assertThat(get("/api/v1/jobs/" + id + "/result")).hasToString(answer);
  }

  @Test
  void chatWithHighPriorityWaitsForOneItemOfABatchAtMost() {
    int items = 40;
    String item = payload(CHAT, chat("batch", "item"));
    CompletableFuture<HttpResponse<String>> batch =
        post(
            "/api/v1/batches",
            "{\"type\":\"inference\",\"items\":%s}".formatted(nCopies(items, item)));
    awaitChats(SLOTS);
    CompletableFuture<HttpResponse<String>> chat =
        post(
            "/api/v1/jobs",
            "{\"type\":\"inference\",\"priority\":\"HIGH\",\"payload\":%s}"
                .formatted(payload(CHAT, chat("batch", "urgent"))));
    awaitWaitingChat();

    answers.release(2);
    awaitChats(SLOTS + 2);

    assertThat(servers).flatMap(ModelSlotsIT::chats).anyMatch(one -> one.contains("urgent"));
    answers.release(items - 1);
    assertSuccess(chat);
    assertSuccess(batch);
  }

  private void start(Path home, String modelServers, String option) {
    peers.add(
        new SpringApplicationBuilder(GrapevineService.class)
            .run(
                "--server.port=0",
                "--grapevine.access.open=true",
                "--grapevine.name=" + home.getFileName(),
                "--grapevine.network.mdns=false",
                "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
                "--grapevine.storage.url=memory",
                "--grapevine.identity.key-file=" + home.resolve("peer.key"),
                "--grapevine.llm.enabled=true",
                "--grapevine.inference.aliases=chat=m,batch=m",
                "--grapevine.inference.servers=" + modelServers,
                option));
  }

  private static String chat(String model, String prompt) {
    return "{\"model\":\"%s\",\"messages\":[{\"role\":\"user\",\"content\":\"%s\"}]}"
        .formatted(model, prompt);
  }

  private static List<String> chats(FakeServer server) {
    return server.requests().stream().filter(request -> request.startsWith(CHAT)).toList();
  }

  private void awaitChats(int count) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(servers).flatMap(ModelSlotsIT::chats).hasSize(count));
  }

  private void awaitWaitingChat() {
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> {
              String latest = get("/api/v1/jobs").at("/items/0/id").asString();
              JsonNode job = get("/api/v1/jobs/" + latest);
              // Until the chat has arrived, the latest job may be a batch that also waits.
              assertThat(job.hasNonNull("children")).isFalse();
              assertThat(job.path("waitsFor").toString()).contains("busy");
            });
  }

  private static void assertSuccess(CompletableFuture<HttpResponse<String>> response) {
    JsonNode job = json(response);
    assertThat(job.path("status").asString()).as(job.toString()).isEqualTo("SUCCEEDED");
  }

  private static JsonNode json(CompletableFuture<HttpResponse<String>> response) {
    return JsonMapper.shared().readTree(response.join().body());
  }

  private static String payload(String url, String body) {
    return "{\"url\":\"%s\",\"body\":%s}".formatted(url, body);
  }

  private CompletableFuture<HttpResponse<String>> submit(String url, String body) {
    return post(
        "/api/v1/jobs", "{\"type\":\"inference\",\"payload\":%s}".formatted(payload(url, body)));
  }

  private JsonNode get(String path) throws Exception {
    return JsonMapper.shared()
        .readTree(client.send(to(path).build(), BodyHandlers.ofString()).body());
  }

  private CompletableFuture<HttpResponse<String>> post(String path, String body) {
    return client.sendAsync(
        to(path)
            .header("Content-Type", "application/json")
            .header("Prefer", "wait=25")
            .POST(BodyPublishers.ofString(body))
            .build(),
        BodyHandlers.ofString());
  }

  private HttpRequest.Builder to(String path) {
    String port = peers.getFirst().getEnvironment().getProperty("local.server.port");
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).timeout(PATIENCE);
  }
}
