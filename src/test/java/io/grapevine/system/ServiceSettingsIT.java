package io.grapevine.system;

import static io.grapevine.testing.Deployment.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.llm.FakeServer;
import io.grapevine.testing.Deployment;
import io.grapevine.testing.Loopback;
import io.grapevine.testing.Ports;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.core.io.ClassPathResource;
import tools.jackson.databind.JsonNode;

/**
 * Follows settings of the service, the built-in work types and the dashboard from their names to
 * their effects. {@link PeerSettingsIT} has the settings of the starter.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init") // JUnit calls start first.
class ServiceSettingsIT {
  private static final String PEER = "laptop";
  private static final String KEY = "ann-0123456789abcdefgh";
  private static final Duration STOP_DELAY = Duration.ofSeconds(3);

  private final CountDownLatch ended = new CountDownLatch(1);
  private FakeServer endpoint;
  private FakeServer modelServer;
  private FakeServer site;
  private Deployment peers;

  @BeforeAll
  void start(@TempDir Path data) throws IOException {
    endpoint = new FakeServer().slowJson("/", _ -> ended.await());
    modelServer =
        new FakeServer()
            .json("/api/version", "{\"version\":\"0.40\"}")
            .json("/api/tags", "{\"models\":[{\"name\":\"m\"}]}")
            .slowJson("/v1/completions", _ -> ended.await());
    site =
        new FakeServer()
            .answer("/robots.txt", 200, Map.of(), "User-agent: *\nDisallow: /\n")
            .answer("/", 200, Map.of("Content-Type", "text/html"), "<title>Private</title>");
    Stream<String> settings =
        Stream.of(
            "access.keys.ann.key=" + KEY,
            "access.keys.ann.right=submit",
            "http.endpoints.resize.url=" + endpoint.url(),
            "http.endpoints.resize.concurrency=3",
            "http.endpoints.resize.example={\"width\":640}",
            "inference.key=key-of-the-models",
            "inference.servers=" + modelServer.url(),
            "jobs.drain-limit=0s",
            "llm.enabled=true",
            "process.commands.nap.arguments=sleep,600",
            "process.commands.nap.concurrency=3",
            "rest.max-wait=1s",
            "rest.stop-delay=" + STOP_DELAY,
            "scraper.enabled=true",
            "web-scrape.allowed-networks=127.0.0.1/32",
            "web-scrape.contact=ann@example.com",
            "web-scrape.interval=5m",
            "web-scrape.robots=false",
            // The types without a concurrency of their own share this number.
            "worker.slots=8");
    peers = new Deployment(data);
    // Spring looks up system properties and environment variables in the same way.
    System.setProperty("OLLAMA_NUM_PARALLEL", "3");
    try {
      peers.start(PEER, "memory", settings.map("--grapevine."::concat).toList());
    } finally {
      System.clearProperty("OLLAMA_NUM_PARALLEL");
    }
  }

  @AfterAll
  void stop() {
    ended.countDown();
    peers.close();
    List.of(endpoint, modelServer, site).forEach(FakeServer::close);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "resize | 1",
        "nap | 1",
        "inference | {'url':'/v1/completions','body':{'model':'m'}}"
      })
  void fourthJobWaitsAtAConcurrencyOfThree(String type, String payload) {
    List<String> running = Stream.generate(() -> submit(type, payload)).limit(3).toList();
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(running).map(this::status).containsOnly("RUNNING"));

    String fourth = submit(type, payload);

    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(get(fourth).path("waitsFor").toString()).contains("busy"));
    assertThat(running).map(this::status).containsOnly("RUNNING");
  }

  @Test
  void exampleOfAnEndpointIsListedWithItsType() {
    assertThat(get("work-types").path("items"))
        .filteredOn(type -> type.path("name").asString().equals("resize"))
        .map(type -> type.path("example").toString())
        .containsExactly("{\"width\":640}");
  }

  @Test
  void modelServerGetsTheInferenceKey() {
    await().atMost(PATIENCE).until(() -> !modelServer.requests().isEmpty());

    assertThat(modelServer.headers("Authorization")).containsOnly("Bearer key-of-the-models");
  }

  @Test
  void scraperNamesItsContactIgnoresRobotsAndWaitsForItsInterval() {
    String page = "{'url':'%s'}".formatted(site.url());
    String first = submit("web-scrape", page);
    await().atMost(PATIENCE).until(() -> get(first).hasNonNull("finishedAt"));
    assertThat(status(first)).isEqualTo("SUCCEEDED");

    String second = submit("web-scrape", page);

    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(get(second).toString()).contains("for the rate limit of"));
    assertThat(site.requests()).containsExactly("/");
    assertThat(site.headers("User-Agent")).singleElement().asString().contains("ann@example.com");
  }

  @Test
  void readWaitsAtMostForMaxWait() {
    HttpRequest.Builder read = peers.to(PEER, submit("unserved", "1"), KEY);

    var answer = peers.send(read.header("Prefer", "wait=999"));

    assertThat(answer.headers().firstValue("Preference-Applied")).contains("wait=1");
  }

  @Test
  @Order(Order.DEFAULT + 1) // Stops the peer.
  void stoppingPeerServesForTheStopDelayAndAsksClientsToClose() throws InterruptedException {
    HttpRequest.Builder read = peers.to(PEER, "workers", KEY);
    long began = System.nanoTime();

    Thread stop = Thread.ofPlatform().start(() -> peers.stop(PEER));

    var answer =
        await()
            .atMost(PATIENCE)
            .until(
                () -> peers.send(read),
                it -> it.headers().allValues("Connection").contains("close"));
    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(stop.join(PATIENCE)).isTrue();
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThanOrEqualTo(STOP_DELAY);
  }

  /** The excluded modules are on the class path of the tests, but not on that of an application. */
  @EnableAutoConfiguration(
      excludeName = {
        "io.grapevine.llm.LlmAutoConfiguration",
        "io.grapevine.scraper.ScraperAutoConfiguration"
      })
  static class Shop {}

  @Test
  void dashboardListensAtItsAddressAndPortAndAcceptsItsKeyAndHosts(@TempDir Path data)
      throws IOException {
    assumeTrue(
        new ClassPathResource("io/grapevine/dashboard/lib/").exists(),
        "the dashboard is not packaged: run this test with ./mvnw verify -Dit.test=…");
    InetAddress address = Loopback.assumeAddress("127.0.0.2");
    int port = Ports.reserve();
    try (var _ =
        SpringApplication.run(
            Shop.class,
            "--spring.config.location=optional:classpath:/shop.properties",
            "--spring.main.web-application-type=none",
            "--grapevine.identity.key-file=" + data.resolve("peer.key"),
            "--grapevine.dashboard.address=127.0.0.2",
            "--grapevine.dashboard.port=" + port,
            "--grapevine.dashboard.key=" + KEY + "\n",
            "--grapevine.dashboard.allowed-hosts=shop.example.com")) {
      assertThat(statusLine(address, port, "shop.example.com", KEY)).contains("200");
      assertThat(statusLine(address, port, "shop.example.com", KEY + "x")).contains("401");
      assertThat(statusLine(address, port, "other.example.com", KEY)).contains("403");
      assertThatExceptionOfType(ConnectException.class)
          .isThrownBy(() -> statusLine(InetAddress.ofLiteral("127.0.0.1"), port, "localhost", KEY));
    }
  }

  /** Lists the jobs over a socket, because Java's HTTP client cannot set the Host header. */
  private static String statusLine(InetAddress address, int port, String host, String key)
      throws IOException {
    try (Socket socket = new Socket(address, port)) {
      socket.setSoTimeout((int) PATIENCE.toMillis());
      String request =
          "GET /api/v1/jobs HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\n\r\n"
              .formatted(host, key);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
    }
  }

  /** Returns the path of the new job. */
  private String submit(String type, String payload) {
    String job = "{'type':'%s','payload':%s}".formatted(type, payload).replace('\'', '"');
    return "jobs/" + peers.post(PEER, "jobs", KEY, job).path("id").asString();
  }

  private String status(String job) {
    return get(job).path("status").asString();
  }

  private JsonNode get(String path) {
    return peers.get(PEER, path, KEY);
  }
}
