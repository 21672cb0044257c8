package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.service.GrapevineService;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;
import tools.jackson.databind.json.JsonMapper;

/** What real peers answer, checked against the contract. */
@SpringBootTest(
    classes = GrapevineService.class,
    webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
    properties = {
      "grapevine.storage.url=memory",
      "grapevine.identity.key-file=target/contract-it/peer.key"
    })
@ActiveProfiles("local")
@DirtiesContext
class ContractIT {
  @LocalServerPort private int port;

  @Test
  void answersAboutARealJobFitTheContract() throws Exception {
    ContractSchemas contract = new ContractSchemas(get("/v3/api-docs"));
    String job =
        send(
            to("/api/v1/jobs")
                .header("Content-Type", "application/json")
                .header("Prefer", "wait=20")
                .POST(
                    BodyPublishers.ofString(
                        """
                        {"type":"echo","payload":{"a":1},"timeout":"PT20.5S","priority":"HIGH",
                         "attemptTimeout":"PT10.25S"}
                        """)));
    String id = JsonMapper.shared().readTree(job).path("id").asString();

    assertThat(job).contains("\"status\":\"SUCCEEDED\"", "\"timeout\":\"PT20.5S\"");
    assertThat(contract.errors("Job", job)).isEmpty();
    assertThat(contract.errors("Job", get("/api/v1/jobs/" + id))).isEmpty();
    assertThat(contract.errors("JobPage", get("/api/v1/jobs"))).isEmpty();
    assertThat(contract.errors("EventPage", get("/api/v1/jobs/" + id + "/events"))).isEmpty();
    assertThat(contract.errors("OutcomePage", get("/api/v1/outcomes"))).isEmpty();
    assertThat(contract.errors("WorkTotalPage", get("/api/v1/outcomes/totals?by=worker")))
        .isEmpty();

    assertThat(contract.errors("WorkerPage", get("/api/v1/workers"))).isEmpty();
    assertThat(contract.errors("WorkTypePage", get("/api/v1/work-types"))).isEmpty();
    assertThat(contract.errors("Network", get("/api/v1/network"))).isEmpty();
    assertThat(contract.errors("QueuePage", get("/api/v1/queues"))).isEmpty();
  }

  private String get(String path) throws Exception {
    return send(to(path));
  }

  private HttpRequest.Builder to(String path) {
    return HttpRequest.newBuilder(URI.create("http://localhost:" + port + path))
        .timeout(Duration.ofSeconds(30));
  }

  private static String send(HttpRequest.Builder request) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpResponse<String> response = client.send(request.build(), BodyHandlers.ofString());
      assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
      return response.body();
    }
  }
}
