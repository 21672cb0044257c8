package io.grapevine.scraper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.JobId;
import io.grapevine.service.GrapevineService;
import io.grapevine.starter.Peer;
import io.grapevine.testing.Ports;
import io.grapevine.testing.RawServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The scraper in the service, with the settings that it adds to the profile {@code local}. */
@SpringBootTest(
    classes = GrapevineService.class,
    webEnvironment = SpringBootTest.WebEnvironment.DEFINED_PORT,
    properties = {
      "grapevine.access.open=false",
      "grapevine.access.key-file=target/web-it/access.key",
      "grapevine.access.keys.ann.key=" + ScraperIT.ANN,
      "grapevine.access.keys.ann.right=submit",
      "grapevine.identity.key-file=target/web-it/peer.key",
      "grapevine.storage.url=memory",
      "grapevine.web-scrape.interval=0"
    })
@ActiveProfiles("local")
@DirtiesContext
@Tag("nightly")
class ScraperIT {
  static final String ANN = "ann-0123456789abcdef";
  private static final List<String> WORKERS = List.of("worker-1", "worker-2", "worker-3");

  @LocalServerPort private int port;
  @Autowired private Peer peer;

  /** Listens at another port than the one that the profile allows. */
  @AutoClose private final RawServer forbidden;

  ScraperIT() throws IOException {
    forbidden = RawServer.forbidden("127.0.0.1", 0);
  }

  /** The profile allows the port that the settings name, so that cannot be 0. */
  @DynamicPropertySource
  static void freePort(DynamicPropertyRegistry registry) {
    int port = Ports.reserve();
    registry.add("server.port", () -> port);
  }

  /** The trial workers connect after the start, and a refused job waits only briefly for more. */
  @BeforeEach
  void awaitWorkers() {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> get("workers").body(), all -> WORKERS.stream().allMatch(all::contains));
  }

  @Test
  @Tag("slow")
  void scraperReadsThePageOfItsOwnPeer() throws Exception {
    JsonNode job = post("jobs", "{'type':'web-scrape','payload':{'url':'%s'}}".formatted(root()));

    assertThat(job.path("status").asString()).isEqualTo("SUCCEEDED");
    assertThat(get("jobs/" + job.path("id").asString() + "/result").body())
        .contains("\"title\":\"Grapevine\"");
  }

  @Test
  void pageThatNoWorkerMayFetchFailsAfterAllHaveRefused() throws Exception {
    JsonNode job =
        post("jobs", "{'type':'web-scrape','payload':{'url':'%s'}}".formatted(forbidden.url("/")));

    assertThat(job.path("status").asString()).isEqualTo("FAILED");
    // An award that comes after its slot has expired is no attempt of the work.
    assertThat(job.path("attempts"))
        .filteredOn(attempt -> !attempt.path("end").asString().equals("NOT_BEGUN"))
        .map(attempt -> attempt.path("workerName").asString())
        .containsExactlyInAnyOrderElementsOf(WORKERS);
    assertThat(job.at("/failure/detail").asString()).contains("leads to a loopback address");
    assertThat(forbidden.connections()).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          jobs                    | result  | {'type':'web-scrape','payload':{'url':'%s',%s}}
          batches?type=web-scrape | results | {'url':'%s',%s}
          """)
  void headersAreHiddenFromReadersButStayStored(String path, String result, String body)
      throws Exception {
    String headers = "'headers':{'Cookie':'id=hush','proxy-authorization':'Basic hush'}";
    String id = post(path, body.formatted(root(), headers)).path("id").asString();

    assertThat(get("jobs/" + id + "/payload").body())
        .contains(root(), "\"Cookie\":\"***\"")
        .doesNotContain("hush");
    JobId job = JobId.parse(id).orElseThrow();
    List<JobId> children =
        peer.store().trees().endedAfter(job, 0).stream().map(JobTrees.Ended::job).toList();
    assertThat(children).hasSize(path.equals("jobs") ? 0 : 1);
    for (JobId stored : Stream.concat(Stream.of(job), children.stream()).toList()) {
      assertThat(get("jobs/" + stored + "/payload").body()).contains(root()).doesNotContain("hush");
      assertThat(storedPayload(stored)).contains("id=hush");
    }
    assertThat(get(path.split("\\?", -1)[0] + "/" + id + "/" + result).body())
        .contains("\"title\":\"Grapevine\"");
  }

  @Test
  void failedJobIsRetriedOnceWithItsRealHeaders() throws Exception {
    String page = "{'url':'%s','headers':{'Cookie':'id=hush'}}".formatted(forbidden.url("/"));
    String id =
        post("jobs", "{'type':'web-scrape','maxAttempts':1,'payload':%s}".formatted(page))
            .path("id")
            .asString();

    JsonNode retry = post("jobs/" + id + "/retry", "");

    assertThat(retry.path("retryOf").asString()).isEqualTo(id);
    assertThat(post("jobs/" + id + "/retry", "").path("id")).isEqualTo(retry.path("id"));
    assertThat(get("jobs/" + id).body()).contains("\"retriedBy\":" + retry.path("id"));
    assertThat(storedPayload(JobId.parse(retry.path("id").asString()).orElseThrow()))
        .contains("id=hush");
    assertThat(forbidden.connections()).isZero();
  }

  @Test
  void payloadWithAMaskedHeaderIsRefused() throws Exception {
    String job =
        "{'type':'web-scrape','payload':{'url':'%s','headers':{'Cookie':'***'}}}".formatted(root());

    assertThat(post("jobs", job).path("errors").toString())
        .contains("/payload/headers/Cookie", "masked");
  }

  private String storedPayload(JobId job) {
    return peer.store().payload(job).orElseThrow().bytes().text();
  }

  private String root() {
    return "http://127.0.0.1:" + port + "/";
  }

  private JsonNode post(String path, String json) throws Exception {
    String type = path.startsWith("batches") ? "application/x-ndjson" : "application/json";
    HttpRequest.Builder request =
        to(path)
            .headers("Content-Type", type, "Prefer", "wait=30")
            .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
    return JsonMapper.shared().readTree(send(request).body());
  }

  private HttpResponse<String> get(String path) throws Exception {
    return send(to(path));
  }

  private HttpRequest.Builder to(String path) {
    return HttpRequest.newBuilder(URI.create(root() + "api/v1/" + path))
        .header("Authorization", "Bearer " + ANN);
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }
}
