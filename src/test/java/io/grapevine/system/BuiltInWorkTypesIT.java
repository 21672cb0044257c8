package io.grapevine.system;

import static io.grapevine.testing.Deployment.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.llm.FakeServer;
import io.grapevine.testing.Deployment;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/**
 * A service whose owner has enabled neither {@code web-scrape} nor {@code inference}, although a
 * model server runs beside it. Its requester knows both types, and its worker offers neither.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init") // JUnit calls start first.
class BuiltInWorkTypesIT {
  private static final String PEER = "laptop";
  private static final String KEY = "ann-0123456789abcdefgh";

  private FakeServer modelServer;
  private Deployment peers;

  @BeforeAll
  void start(@TempDir Path data) throws IOException {
    modelServer = FakeServer.withModel("m");
    peers = new Deployment(data);
    peers.start(
        PEER,
        "memory",
        List.of(
            "--grapevine.access.keys.ann.key=" + KEY,
            "--grapevine.access.keys.ann.right=submit",
            "--grapevine.inference.servers=" + modelServer.url()));
  }

  @AfterAll
  void stop() {
    peers.close();
    modelServer.close();
  }

  @Test
  void requesterListsBothTypes() {
    assertThat(get("work-types").path("items"))
        .map(type -> type.path("name").asString())
        .contains("web-scrape", "inference");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "web-scrape | {'url':'ftp://a.example/'} | /payload/url",
        "inference | {'url':'/v1/completions','body':{'model':'m','stream':true}} |"
            + " /payload/body/stream"
      })
  void requesterRefusesAnInvalidPayload(String type, String payload, String pointer) {
    HttpResponse<String> answer =
        peers.send(
            peers
                .to(PEER, "jobs", KEY)
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(job(type, payload))));

    assertThat(answer.statusCode()).isEqualTo(400);
    assertThat(answer.body()).contains(pointer);
  }

  @Test
  void requesterMasksTheHeadersOfAPage() {
    JsonNode job = submit("web-scrape", "{'url':'http://127.0.0.1/','headers':{'Cookie':'hush'}}");

    assertThat(get("jobs/" + job.path("id").asString() + "/payload").path("headers"))
        .hasToString("{\"Cookie\":\"***\"}");
  }

  @Test
  void requesterRequiresTheModelOfARequest() {
    JsonNode job = submit("inference", "{'url':'/v1/completions','body':{'model':'m'}}");

    assertThat(job.at("/requirements/hard"))
        .hasToString("[{\"attribute\":\"model\",\"is\":\"EQUALS\",\"value\":\"m\"}]");
  }

  @Test
  void workerOffersNeitherTypeAndLeavesTheModelServerAlone() {
    JsonNode offered =
        await()
            .atMost(PATIENCE)
            .until(() -> get("workers").at("/items/0/workTypes"), types -> !types.isEmpty());

    assertThat(offered).map(JsonNode::asString).doesNotContain("web-scrape", "inference");
    assertThat(modelServer.requests()).isEmpty();
  }

  private JsonNode get(String path) {
    return peers.get(PEER, path, KEY);
  }

  private JsonNode submit(String type, String payload) {
    return peers.post(PEER, "jobs", KEY, job(type, payload));
  }

  private static String job(String type, String payload) {
    return "{'type':'%s','payload':%s}".formatted(type, payload).replace('\'', '"');
  }
}
