package io.grapevine.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.GrapevineApplication;
import io.grapevine.testing.Ports;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The feature in the service, with the settings that it adds to the profile {@code local}. */
@SpringBootTest(
    classes = GrapevineApplication.class,
    webEnvironment = SpringBootTest.WebEnvironment.DEFINED_PORT,
    properties = {
      "grapevine.access.open=false",
      "grapevine.access.key-file=target/web-it/access.key",
      "grapevine.access.keys.ann.key=" + WebIT.ANN,
      "grapevine.access.keys.ann.right=submit",
      "grapevine.access.keys.bob.key=" + WebIT.BOB,
      "grapevine.access.keys.bob.right=submit",
      "grapevine.identity.key-file=target/web-it/peer.key",
      "grapevine.storage.url=memory",
      "grapevine.web-scrape.interval=0"
    })
@ActiveProfiles("local")
@DirtiesContext
class WebIT {
  static final String ANN = "ann-0123456789abcdef";
  static final String BOB = "bob-0123456789abcdef";
  private static final List<String> WORKERS = List.of("worker-1", "worker-2", "worker-3");

  @LocalServerPort private int port;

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
        .until(() -> get("workers", ANN).body(), all -> WORKERS.stream().allMatch(all::contains));
  }

  @Test
  void scraperReadsThePageOfItsOwnPeer() throws Exception {
    JsonNode job = post("jobs", "{'type':'web-scrape','payload':{'url':'%s'}}".formatted(root()));

    assertThat(job.path("status").asString()).isEqualTo("SUCCEEDED");
    assertThat(get("jobs/" + job.path("id").asString() + "/result", ANN).body())
        .contains("\"title\":\"Grapevine\"");
  }

  @Test
  void pageThatNoWorkerMayFetchFailsAfterAllHaveRefused() throws Exception {
    JsonNode job = post("jobs", "{'type':'web-scrape','payload':{'url':'http://10.1.2.3/'}}");

    assertThat(job.path("status").asString()).isEqualTo("FAILED");
    // An award that comes after its slot has expired is no attempt of the work.
    assertThat(job.path("attempts"))
        .filteredOn(attempt -> !attempt.path("end").asString().equals("NOT_BEGUN"))
        .map(attempt -> attempt.path("workerName").asString())
        .containsExactlyInAnyOrderElementsOf(WORKERS);
    assertThat(job.at("/failure/detail").asString()).contains("leads to a private address");
  }

  @Test
  void crawlIsShownOnlyToItsSubmitter() throws Exception {
    JsonNode crawl = post("crawls", "{'urls':['%s'],'depth':0}".formatted(root()));
    String path = "crawls/" + crawl.path("id").asString();

    assertThat(crawl.path("kind").asString()).isEqualTo("crawl");
    assertThat(get(path + "/results", ANN).body()).contains("\"title\":\"Grapevine\"");
    assertThat(get(path, BOB).statusCode()).isBetween(403, 404);
    assertThat(get(path + "/results", BOB).statusCode()).isBetween(403, 404);
  }

  private String root() {
    return "http://127.0.0.1:" + port + "/";
  }

  private JsonNode post(String path, String json) throws Exception {
    HttpRequest.Builder request =
        to(path, ANN)
            .headers("Content-Type", "application/json", "Prefer", "wait=30")
            .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
    return JsonMapper.shared().readTree(send(request).body());
  }

  private HttpResponse<String> get(String path, String key) throws Exception {
    return send(to(path, key));
  }

  private HttpRequest.Builder to(String path, String key) {
    return HttpRequest.newBuilder(URI.create(root() + "api/v1/" + path))
        .header("Authorization", "Bearer " + key);
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }
}
