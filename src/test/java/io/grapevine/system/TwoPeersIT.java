package io.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.service.GrapevineService;
import io.grapevine.starter.Peer;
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
import java.util.concurrent.Callable;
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
 * Two whole peers, each with its own HTTP API and store; the one that is asked is not the
 * requester.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TwoPeersIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Of the requester; the client of the other peer does not have it. */
  private static final String KEY = "0123456789abcdefghjkmnpqrs";

  private static final JsonMapper JSON = JsonMapper.shared();

  private final HttpClient client = HttpClient.newHttpClient();
  private final List<ConfigurableApplicationContext> peers = new ArrayList<>();
  @TempDir private static Path data;
  private ConfigurableApplicationContext requester;
  private ConfigurableApplicationContext other;

  @BeforeAll
  void startTwoPeers() {
    requester =
        start(
            "requester",
            "--grapevine.access.keys.laptop.key=" + KEY,
            "--grapevine.access.keys.laptop.right=submit");
    other =
        start(
            "other",
            "--server.servlet.context-path=/work",
            "--grapevine.network.bootstrap=" + address(requester));
    awaitKnownToOther(requester);
  }

  @AfterAll
  void stop() {
    peers.reversed().forEach(ConfigurableApplicationContext::close);
    client.close();
  }

  @Test
  void doctorFindsNothingWrongWithTwoPeersThatReachEachOther() throws Exception {
    assertThat(get(other, "/api/v1/doctor").path("findings"))
        .isNotEmpty()
        .allSatisfy(finding -> assertThat(finding.path("severity").asString()).isIn("OK", "NOTE"))
        .anySatisfy(finding -> assertThat(finding.path("subject").asString()).isEqualTo("clock"));
  }

  @Test
  void doctorNamesATypeThatHasJobsAndNoWorker() throws Exception {
    String job =
        submit("{\"type\":\"misspelt\",\"payload\":1,\"timeout\":\"1h\"}", "respond-async");
    Callable<String> findings = () -> get(requester, "/api/v1/doctor").toString();

    await().atMost(PATIENCE).until(findings, it -> it.contains("\"waitingType\":\"misspelt\""));
    send(requester, "/api/v1/jobs/" + job + "/cancel", "POST");
    await().atMost(PATIENCE).until(findings, it -> !it.contains("work type misspelt"));
  }

  @Test
  @Order(Order.DEFAULT + 1) // Disconnects the requester.
  void peerWithoutTheJobAnswersFromItsLedgerOrNamesTheRequester() throws Exception {
    String done = submit("{\"type\":\"echo\",\"payload\":{\"a\":1}}", "wait=20");
    String running =
        submit("{\"type\":\"echo\",\"payload\":{\"delay\":\"PT60S\"}}", "respond-async");
    await().atMost(PATIENCE).until(() -> get(other, "/api/v1/outcomes").toString().contains(done));

    requester.getBean(Peer.class).host().close();

    JsonNode job = get(other, "/api/v1/jobs/" + done);
    assertThat(job.path("status").asString()).isEqualTo("SUCCEEDED");
    assertThat(job.path("outcomeOnly").asBoolean()).isTrue();
    for (String call : List.of(done + "/result", running)) {
      HttpResponse<String> answer = send(other, "/api/v1/jobs/" + call, "GET");
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(404);
      assertThat(answer.body())
          .contains("/problems/job-not-found", "Send the request to its requester, requester");
    }
  }

  private void awaitKnownToOther(ConfigurableApplicationContext peer) {
    String id = peer.getBean(Peer.class).peerId().toString();
    await().atMost(PATIENCE).until(() -> get(other, "/api/v1/workers").toString().contains(id));
  }

  private ConfigurableApplicationContext start(String name, String... more) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--server.port=0",
                "--grapevine.jobs.drain-limit=1s",
                "--grapevine.name=" + name,
                "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
                "--grapevine.network.mdns=false",
                "--grapevine.storage.url=memory",
                "--grapevine.identity.key-file=" + data.resolve(name + ".key")));
    arguments.add(
        name.equals("requester")
            ? "--grapevine.access.key-file=" + data.resolve("access.key")
            : "--grapevine.access.open=true");
    arguments.addAll(List.of(more));
    ConfigurableApplicationContext context =
        new SpringApplicationBuilder(GrapevineService.class).run(arguments.toArray(String[]::new));
    peers.add(context);
    return context;
  }

  private static String address(ConfigurableApplicationContext context) {
    Peer peer = context.getBean(Peer.class);
    return peer.addresses().getFirst().withPeer(peer.peerId().toMultihash()).toString();
  }

  private String submit(String job, String prefer) throws Exception {

    HttpResponse<String> answer =
        client.send(
            to(requester, "/api/v1/jobs")
                .header("Content-Type", "application/json")
                .header("Prefer", prefer)
                .POST(BodyPublishers.ofString(job))
                .build(),
            BodyHandlers.ofString());
    assertThat(answer.statusCode()).as(answer.body()).isIn(200, 202);
    return JSON.readTree(answer.body()).path("id").asString();
  }

  private JsonNode get(ConfigurableApplicationContext peer, String path) throws Exception {
    HttpResponse<String> answer = send(peer, path, "GET");
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    return JSON.readTree(answer.body());
  }

  private HttpResponse<String> send(ConfigurableApplicationContext peer, String path, String method)
      throws Exception {
    return client.send(
        to(peer, path).method(method, BodyPublishers.noBody()).build(), BodyHandlers.ofString());
  }

  private static HttpRequest.Builder to(ConfigurableApplicationContext peer, String path) {
    String port = peer.getEnvironment().getProperty("local.server.port");
    String context = peer.getEnvironment().getProperty("server.servlet.context-path", "");
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + context + path))
        .header("Authorization", "Bearer " + KEY)
        .timeout(Duration.ofSeconds(30));
  }
}
