package io.grapevine.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.job.data.Bytes;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.libp2p.gossip.config.GossipConfig;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.pubsub.PubSub;
import io.grapevine.libp2p.pubsub.PubSubObserver;
import io.grapevine.service.GrapevineService;
import io.grapevine.starter.LocalNetwork;
import io.grapevine.starter.Peer;
import io.grapevine.testing.DocumentedCode;
import io.grapevine.work.WorkHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Bean;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The whole path as a client sees it: four peers over TCP, and HTTP in front of one of them. */
@SpringBootTest(
    classes = {GrapevineService.class, NetworkIT.DocumentedHandler.class},
    webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
@ActiveProfiles("local")
@DirtiesContext
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NetworkIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final HttpServer WEB = web();

  private final HttpClient http = HttpClient.newHttpClient();
  private final JsonMapper json = JsonMapper.shared();

  @LocalServerPort private int port;
  @Autowired private Peer requester;
  @Autowired private LocalNetwork network;

  @DynamicPropertySource
  static void endpoints(DynamicPropertyRegistry registry) {
    registry.add("grapevine.http.endpoints.http", () -> webAddress() + "/double");
    registry.add("grapevine.identity.key-file", () -> "target/network-it/peer.key");
    registry.add("grapevine.storage.url", () -> "jdbc:sqlite:target/network-it/grapevine.db");
  }

  @AfterAll
  void stopTheWeb() {
    WEB.stop(0);
    http.close();
  }

  @Test
  @Tag("quick")
  void echoComesBackUnchanged() {
    JsonNode job =
        submit("{\"type\":\"echo\",\"payload\":{\"pi\":3.14159265358979323846,\"z\":1,\"a\":2}}");

    assertThat(job.path("status").asString()).isEqualTo("SUCCEEDED");
    assertThat(get("/api/v1/jobs/" + id(job) + "/result").body())
        .isEqualTo("{\"pi\":3.14159265358979323846,\"z\":1,\"a\":2}");
    assertThat(job.path("worker").asString()).isIn(workerIds());
  }

  @Test
  void metersShowTheJobs() {
    submit("{\"type\":\"echo\",\"payload\":1}");

    String meters = get("/actuator/prometheus").body();
    assertThat(meters)
        .contains(
            "grapevine_outcomes_kept ",
            "grapevine_store_commits_seconds_sum ",
            "grapevine_store_writes_waiting ");
    assertThat(meters)
        .containsPattern(
            "grapevine_jobs_finished_total\\{kind=.single.,outcome=.succeeded.,type=.echo.} [1-9]")
        .containsPattern("grapevine_bids_total\\{direction=.received.} [1-9]");
    assertThat(meters.lines().filter(line -> line.startsWith("grapevine_store_writes_total ")))
        .singleElement()
        .isNotEqualTo("grapevine_store_writes_total 0.0");
  }

  static class DocumentedHandler {
    @Bean
    WorkHandler shout() throws IOException, ReflectiveOperationException {
      String source = DocumentedCode.firstBlock(Path.of("docs/guides/java-work-types.md"));
      Path folder = Files.createTempDirectory(Path.of("target"), "shout");
      return DocumentedCode.compile("Shout", source, folder)
          .asSubclass(WorkHandler.class)
          .getConstructor()
          .newInstance();
    }
  }

  @Test
  void documentedHandlerRunsJobs() {
    JsonNode job = submit("{\"type\":\"shout\",\"payload\":\"hello\"}");

    assertThat(job.at("/result/json").asString()).isEqualTo("HELLO");
  }

  @Test
  void endpointInAnotherLanguageRunsJobs() {
    JsonNode job = submit("{\"type\":\"http\",\"payload\":{\"n\":21}}");

    assertThat(job.path("status").asString()).isEqualTo("SUCCEEDED");
    assertThat(get("/api/v1/jobs/" + id(job) + "/result").body()).isEqualTo("{\"answer\":42}");
  }

  @Test
  @Tag("quick")
  void anotherWorkerTakesOverWhenTheAwardedOneDies() {
    List<Peer> mortals = new ArrayList<>();
    String location =
        post("{\"type\":\"echo\",\"payload\":{\"delay\":\"PT3S\"}}", Optional.empty())
            .headers()
            .firstValue("Location")
            .orElseThrow();
    String first =
        await()
            .atMost(PATIENCE)
            .until(
                () -> json.readTree(get(location).body()),
                job -> job.path("status").asString().equals("RUNNING"))
            .path("worker")
            .asString();

    network.workers().stream()
        .filter(worker -> worker.peerId().toString().equals(first))
        .forEach(
            worker -> {
              worker.host().close();
              mortals.add(worker);
            });

    assertThat(mortals).hasSize(1);
    JsonNode job =
        await()
            .atMost(PATIENCE)
            .until(
                () -> json.readTree(get(location).body()),
                found -> found.path("finishedAt").isString());
    assertThat(job.path("status").asString()).isEqualTo("SUCCEEDED");
    assertThat(job.path("attempts")).hasSize(2);
    assertThat(job.path("attempts").get(0).path("worker").asString()).isEqualTo(first);
    assertThat(job.path("worker").asString()).isNotEqualTo(first).isIn(workerIds());
  }

  @Test
  void jobWithoutACapableWorkerIsRefused() {
    JsonNode job = submit("{\"type\":\"no-such-work\",\"payload\":{},\"timeout\":\"PT2S\"}");

    assertThat(job.path("status").asString()).isEqualTo("REFUSED");
    assertThat(job.path("failure").path("code").asString()).isEqualTo("NO_WORKERS");
    assertThat(job.path("attempts")).isEmpty();
  }

  @Test
  void invalidPayloadIsRefusedWithoutAnOffer() {
    Queue<byte[]> overheard = new ConcurrentLinkedQueue<>();
    try (Eavesdropper eavesdropper = new Eavesdropper("/grapevine/1/offers/echo", overheard)) {
      await().atMost(PATIENCE).until(() -> eavesdropper.isHeardBy(requester));

      HttpResponse<String> answer = post(markedEcho("[]", "bad-job"), Optional.empty());

      assertThat(answer.statusCode()).isEqualTo(400);
      assertThat(answer.headers().firstValue("Content-Type")).hasValue("application/problem+json");
      assertThat(answer.body()).contains("/payload/delay");
      submit(markedEcho("\"PT0S\"", "good-job"));
      // The good one is heard, so the bad one would have been.
      await()
          .atMost(PATIENCE)
          .until(() -> overheard.stream().anyMatch(offer -> hasMark("good-job", offer)));
      assertThat(overheard).noneMatch(offer -> hasMark("bad-job", offer));
    }
  }

  @Test
  void requesterPublishesTheSignedOutcomeAndDropsAForgedOne() {
    var overheard = new ConcurrentLinkedQueue<byte[]>();
    try (Eavesdropper forger = new Eavesdropper("/grapevine/1/outcomes", overheard)) {
      await().atMost(PATIENCE).until(() -> forger.isHeardBy(requester));
      JsonNode job = submit("{\"type\":\"echo\",\"payload\":\"hello\"}");

      await().atMost(PATIENCE).until(() -> outcome(requester, id(job)).isPresent());
      byte[] signed = envelope(requester, id(job)).array();
      await()
          .atMost(PATIENCE)
          .until(() -> overheard.stream().anyMatch(it -> Arrays.equals(it, signed)));

      byte[] forged = signed.clone();
      forged[forged.length - 1] ^= 1;
      int before = outcomes(requester).size();
      forger.publish(forged);
      // A later job takes longer than the forged outcome needs to arrive.
      JsonNode later = submit("{\"type\":\"echo\",\"payload\":\"again\"}");
      await().atMost(PATIENCE).until(() -> outcome(requester, id(later)).isPresent());
      assertThat(outcomes(requester)).hasSize(before + 1);
    }
  }

  /** An offer names no job, so the mark is a requirement that all workers meet. */
  private static String markedEcho(String delay, String mark) {
    return """
    {"type":"echo","payload":{"delay":%s},
     "requirements":{"hard":[{"attribute":"name","is":"DIFFERS","value":"%s"}]}}
    """
        .formatted(delay, mark);
  }

  private static boolean hasMark(String mark, byte[] offer) {
    return new String(offer, StandardCharsets.ISO_8859_1).contains(mark);
  }

  private List<String> workerIds() {
    return network.workers().stream().map(worker -> worker.peerId().toString()).toList();
  }

  private static Bytes envelope(Peer peer, String job) {
    long number = outcome(peer, job).orElseThrow().envelope();
    return peer.ledger().envelopes(number, 1, Integer.MAX_VALUE).firstEntry().getValue();
  }

  private static Optional<LedgerEntry> outcome(Peer peer, String job) {
    return outcomes(peer).stream()
        .filter(heard -> heard.outcome().job().toString().equals(job))
        .findFirst();
  }

  private static List<LedgerEntry> outcomes(Peer peer) {
    return peer.ledger().page(new OutcomeQuery(Long.MAX_VALUE, OutcomeQuery.MAX_LIMIT)).outcomes();
  }

  private JsonNode submit(String body) {
    HttpResponse<String> answer = post(body, Optional.of("wait=20"));
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    return json.readTree(answer.body());
  }

  private static String id(JsonNode job) {
    return job.path("id").asString();
  }

  private HttpResponse<String> post(String body, Optional<String> prefer) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://localhost:" + port + "/api/v1/jobs"))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body));
    prefer.ifPresent(value -> request.header("Prefer", value));
    return send(request.build());
  }

  private HttpResponse<String> get(String path) {
    URI base = URI.create("http://localhost:" + port);
    return send(HttpRequest.newBuilder(base.resolve(path)).build());
  }

  private HttpResponse<String> send(HttpRequest request) {
    try {
      return http.send(request, HttpResponse.BodyHandlers.ofString());
    } catch (IOException broken) {
      throw new UncheckedIOException(broken);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(stopped);
    }
  }

  private static String webAddress() {
    return "http://127.0.0.1:" + WEB.getAddress().getPort();
  }

  private static HttpServer web() {
    try {
      HttpServer server =
          HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      serve(server, "/double", "application/json", "{\"answer\":42}");
      server.start();
      return server;
    } catch (IOException broken) {
      throw new UncheckedIOException(broken);
    }
  }

  private static void serve(HttpServer server, String path, String type, String body) {
    server.createContext(
        path,
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          exchange.getResponseHeaders().set("Content-Type", type);
          byte[] bytes = body.getBytes(UTF_8);
          exchange.sendResponseHeaders(200, bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
  }

  /** A stranger on the network that speaks gossip and nothing else. */
  private final class Eavesdropper implements AutoCloseable {
    private final String topic;
    private final Host host;
    private final PubSub pubSub;

    Eavesdropper(String topic, Queue<byte[]> overheard) {
      this.topic = topic;
      try {
        host =
            Host.builder()
                .keyPair(KeyPair.generate(new SecureRandom()))
                .listenAddresses(List.of(Multiaddr.parse("/ip4/127.0.0.1/tcp/0")))
                .build();
        host.start();
        pubSub = PubSub.start(host, GossipConfig.DEFAULT, PubSubObserver.NOOP);
        pubSub.subscribe(topic, (_, message) -> () -> overheard.add(message));
        host.connect(requester.peerId(), requester.addresses(), PATIENCE);
      } catch (IOException broken) {
        throw new UncheckedIOException(broken);
      }
    }

    boolean isHeardBy(Peer peer) {
      return peer.network().gossip().subscribers(topic).contains(host.peerId());
    }

    void publish(byte[] message) {
      pubSub.publish(topic, message);
    }

    @Override
    public void close() {
      pubSub.close();
      host.close();
    }
  }
}
