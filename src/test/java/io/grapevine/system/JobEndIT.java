package io.grapevine.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.files.PrivateFiles;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.JoinClient;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.rest.ContractSchemas;
import io.grapevine.service.GrapevineService;
import io.grapevine.starter.Peer;
import io.grapevine.testing.DocumentedCode;
import io.grapevine.testing.Ports;
import io.grapevine.testing.RawServer;
import io.grapevine.testing.WebhookReceiver;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** How clients learn that a job has ended, at two whole peers with stores of their own. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class JobEndIT {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final Map<String, String> RIGHTS =
      Map.of("root", "admin", "ann", "submit", "bob", "submit", "viewer", "read");

  /** Members of a job that no worker takes, so that it ends only when a test says so. */
  private static final String STUCK = "\"type\":\"nowhere\",\"payload\":1,\"timeout\":\"1h\"";

  private final HttpClient client = HttpClient.newHttpClient();
  private final Map<String, ConfigurableApplicationContext> peers = new LinkedHashMap<>();

  @TempDir private static Path data;

  @BeforeAll
  void startTwoPeers() throws Exception {
    PrivateFiles.createDirectoryOf(keyFile("first"));
    PrivateFiles.createDirectoryOf(keyFile("second"));
    Membership.found(
        KeyFile.loadOrCreate(keyFile("first")), MembershipFile.beside(keyFile("first")));
    start("first");
    JoinClient.join(
        context("first").getBean(NetworkMembers.class).invite(Rights.FULL),
        KeyFile.loadOrCreate(keyFile("second")),
        MembershipFile.beside(keyFile("second")));
    start("second");
  }

  @AfterAll
  void stop() {
    peers.values().forEach(ConfigurableApplicationContext::close);
    client.close();
  }

  @Test
  void callbackReportsEachOutcomeAndABatchOnce() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      String url = receiver.url();
      String echo = "\"type\":\"echo\",\"maxAttempts\":1,\"payload\":";
      Map<String, String> expected = new LinkedHashMap<>();
      expected.put(submit("first", echo + "1", url), "job.ended SUCCEEDED");
      expected.put(submit("first", echo + "{\"failFirst\":1}", url), "job.ended FAILED");
      expected.put(submit("first", STUCK.replace("1h", "1s"), url), "job.ended REFUSED");
      expected.put(
          submit("first", echo + "{\"delay\":\"PT50S\"},\"timeout\":\"3s\"", url),
          "job.ended EXPIRED");
      expected.put(cancel("first", submit("first", STUCK, url)), "job.ended CANCELLED");
      String batch =
          id(post("first", "batches?callback=" + url, "{\"type\":\"echo\",\"items\":[1,2,3]}"));
      expected.put(batch, "batch.ended SUCCEEDED");

      for (String id : expected.keySet()) {
        awaitCallback("first", "jobs/" + id, JobEndIT::isDelivered);
      }

      assertThat(receiver.requests()).hasSameSizeAs(expected.keySet());
      for (WebhookReceiver.Request request : receiver.requests()) {
        JsonNode message = request.json();
        assertThat(message.path("type").asString() + " " + message.at("/data/status").asString())
            .isEqualTo(expected.get(request.id()));
        assertThat(ContractSchemas.ofContract().errors("CallbackMessage", message.toString()))
            .isEmpty();
        assertThat(request.isSignedWith(secret("second", "ann"))).isTrue();
        assertThat(request.isSignedWith(secret("second", "bob"))).isFalse();
      }
    }
  }

  @Test
  void callbackIsRefusedForAForbiddenAddress() throws Exception {
    try (RawServer target = RawServer.forbidden("127.0.0.2", 0)) {
      String job =
          "{\"type\":\"echo\",\"payload\":1,\"callback\":\"%s\"}".formatted(target.url("/"));

      assertThat(post("first", "jobs", job).body())
          .contains("400", "/callback", "grapevine.callbacks.allowed-networks")
          .doesNotContain("..");
      assertThat(target.connections()).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({"jobs, ''", "jobs, /result", "batches, ''"})
  void readThatPrefersToWaitIsAnsweredWithTheOutcome(String kind, String suffix) throws Exception {
    String slow = "{\"delay\":\"PT1S\"}";
    String members = kind.equals("jobs") ? "\"payload\":" + slow : "\"items\":[" + slow + "]";
    String id = id(post("first", kind, "{\"type\":\"echo\"," + members + "}"));

    HttpResponse<String> answer =
        send(to("first", "jobs/" + id + suffix, "ann").header("Prefer", "wait=999"));

    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(answer.body()).contains(suffix.isEmpty() ? "\"status\":\"SUCCEEDED\"" : slow);
    assertThat(answer.headers().firstValue("Preference-Applied")).contains("wait=25");
  }

  @Test
  void readWhoseWaitExpiresGetsTheUsualResponseAndAnotherClientDoesNotWait() throws Exception {
    String id = id(post("first", "jobs", "{" + STUCK + "}"));

    var ofOwner = send(to("first", "jobs/" + id + "/result", "ann").header("Prefer", "wait=1"));
    var ofStranger = send(to("first", "jobs/" + id + "/result", "bob").header("Prefer", "wait=1"));

    assertThat(ofOwner.statusCode()).isEqualTo(409);
    assertThat(ofOwner.headers().firstValue("Preference-Applied")).contains("wait=1");
    assertThat(ofStranger.statusCode()).isEqualTo(404);
    assertThat(ofStranger.headers().firstValue("Preference-Applied")).isEmpty();
    cancel("first", id);
  }

  @Test
  void secretNeedsTheRightToSubmit() throws Exception {
    assertThat(send(to("first", "session/callback-secret", "viewer")).statusCode()).isEqualTo(403);
  }

  @Test
  void pythonReceiverOfTheDocsAcceptsOnlyTheCallbacksOfItsKey() throws Exception {
    assumeTrue(
        python("import standardwebhooks").start().waitFor() == 0,
        "needs: pip install --target target/python standardwebhooks");
    int port = Ports.reserve();
    String program = DocumentedCode.firstBlock(Path.of("docs/guides/callbacks.md"), "python");
    Path printed = data.resolve("printed");
    ProcessBuilder receiver = python(program.replace("9001", Integer.toString(port)));
    receiver.environment().put("SECRET", secret("first", "ann"));
    Process process = receiver.redirectOutput(printed.toFile()).start();
    try {
      String job =
          "{\"type\":\"echo\",\"payload\":1,\"labels\":{\"to\":\"Zoë\"},\"callback\":\"http://127.0.0.1:%d/\"}"
              .formatted(port);
      String ofAnn = id(post("first", "jobs", job));
      String ofBob = id(send(json(to("first", "jobs", "bob"), job)));

      awaitCallback("first", "jobs/" + ofAnn, JobEndIT::isDelivered);
      awaitCallback(
          "first",
          "jobs/" + ofBob,
          status -> status.path("lastError").asString("").contains("401"));
      assertThat(Files.readString(printed, UTF_8)).isEqualTo(ofAnn + " SUCCEEDED\n");
    } finally {
      process.destroyForcibly();
    }
  }

  private static ProcessBuilder python(String program) {
    ProcessBuilder process = new ProcessBuilder("env", "python3", "-B", "-u", "-c", program);
    process.environment().put("PYTHONPATH", Path.of("target/python").toAbsolutePath().toString());
    return process.redirectError(ProcessBuilder.Redirect.DISCARD);
  }

  private static boolean isDelivered(JsonNode status) {
    return status.path("state").asString("").equals("DELIVERED");
  }

  private JsonNode awaitCallback(String peer, String path, Predicate<JsonNode> condition) {
    return await()
        .atMost(PATIENCE)
        .until(() -> body(send(to(peer, path, "root"))).path("callbackStatus"), condition);
  }

  private String secret(String peer, String name) throws Exception {
    return body(send(to(peer, "session/callback-secret", name))).path("secret").asString();
  }

  private String submit(String peer, String members, String callback) throws Exception {
    return id(post(peer, "jobs", "{%s,\"callback\":\"%s\"}".formatted(members, callback)));
  }

  private String cancel(String peer, String job) throws Exception {
    return id(post(peer, "jobs/" + job + "/cancel", ""));
  }

  private static String id(HttpResponse<String> answer) {
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
    return body(answer).path("id").asString();
  }

  private static JsonNode body(HttpResponse<String> answer) {
    return JsonMapper.shared().readTree(answer.body());
  }

  private HttpResponse<String> post(String peer, String path, String body) throws Exception {
    return send(json(to(peer, path, "ann"), body));
  }

  private static HttpRequest.Builder json(HttpRequest.Builder request, String body) {
    return request.header("Content-Type", "application/json").POST(BodyPublishers.ofString(body));
  }

  private HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return client.send(request.build(), BodyHandlers.ofString());
  }

  private HttpRequest.Builder to(String peer, String path, String name) {
    String port = context(peer).getEnvironment().getProperty("local.server.port");
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/" + path))
        .header("Authorization", "Bearer " + key(name))
        .timeout(PATIENCE);
  }

  private static String key(String name) {
    return name + "-0123456789abcdef";
  }

  private static Path keyFile(String peer) {
    return data.resolve(peer).resolve("peer.key");
  }

  private ConfigurableApplicationContext context(String peer) {
    return Objects.requireNonNull(peers.get(peer));
  }

  private void start(String peer) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--server.port=0",
                "--grapevine.name=" + peer,
                "--grapevine.identity.key-file=" + keyFile(peer),
                "--grapevine.access.key-file=" + keyFile(peer).resolveSibling("access.key"),
                "--grapevine.callbacks.allowed-networks=127.0.0.1/32",
                "--grapevine.jobs.drain-limit=1s",
                "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
                "--grapevine.network.mdns=false",
                "--grapevine.storage.url=jdbc:sqlite:" + keyFile(peer).resolveSibling("store.db")));
    RIGHTS.forEach(
        (name, right) -> {
          arguments.add("--grapevine.access.keys.%s.key=%s".formatted(name, key(name)));
          arguments.add("--grapevine.access.keys.%s.right=%s".formatted(name, right));
        });
    peers.put(
        peer,
        new SpringApplicationBuilder(GrapevineService.class).run(arguments.toArray(String[]::new)));
    for (ConfigurableApplicationContext one : peers.values()) {
      await()
          .atMost(PATIENCE)
          .until(() -> one.getBean(Peer.class).coordination().workers().size() == peers.size());
    }
  }
}
