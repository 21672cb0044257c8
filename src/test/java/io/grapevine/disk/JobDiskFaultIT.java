package io.grapevine.disk;

import static io.grapevine.disk.DiskFaults.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.disk.DiskFaults.Check;
import io.grapevine.job.AttemptId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A client of the HTTP API keeps its guarantees, whatever the disks of the two peers do. */
@Tag("nightly")
class JobDiskFaultIT {
  private static final String JOBS = "/api/v1/jobs";

  /** Payloads and results of this size are spooled to disk. */
  private static final int LARGE = 9 << 20;

  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final List<AttemptId> STARTED = new CopyOnWriteArrayList<>();
  private static DiskFaults faults;

  /** Returns its payload, and notes each start where no fault can erase it. */
  private static final class Copy implements WorkHandler {
    @Override
    public WorkType type() {
      return new WorkType("copy");
    }

    @Override
    public String description() {
      return "Returns its payload.";
    }

    @Override
    public String payloadSchema() {
      return "true";
    }

    @Override
    public String example() {
      return "1";
    }

    @Override
    public WorkResult run(WorkContext job) {
      STARTED.add(job.attempt());
      return new WorkResult(job.payload());
    }
  }

  @BeforeAll
  static void start(@TempDir Path mounts) throws Exception {
    faults = new DiskFaults(mounts, (_, beans) -> beans.registerBean(Copy.class, Copy::new));
  }

  @AfterAll
  static void stop() throws IOException {
    if (faults != null) {
      faults.close();
    }
  }

  @AfterEach
  void noAttemptHasRunTwice() {
    assertThat(STARTED).doesNotHaveDuplicates();
  }

  @Test
  @Tag("slow")
  void smallJobHasOneOutcomeAndKeepsItsResult() throws Exception {
    faults.tryOut(8, _ -> copy(100));
  }

  @Test
  void largeJobHasOneOutcomeAndKeepsItsResult() throws Exception {
    faults.tryOut(8, _ -> copy(LARGE));
  }

  @Test
  void cancelledJobNeverStarts() throws Exception {
    faults.tryOut(8, _ -> cancel());
  }

  private static Check copy(int size) {
    String key = UUID.randomUUID().toString();
    String payload = '"' + (key + ' ').repeat(size / key.length()) + '"';
    String id = submit(key, payload);
    JsonNode over = outcome(id);
    assertThat(over.path("status").asString()).as("%s", over).isEqualTo("SUCCEEDED");
    return () -> {
      assertThat(submit(key, payload)).as("the job of the same key").isEqualTo(id);
      assertThat(outcome(id).path("finishedAt")).isEqualTo(over.path("finishedAt"));
      assertThat(Digest.of(call(JOBS + "/" + id + "/result", null, "").body()))
          .isEqualTo(Digest.of(payload.getBytes(UTF_8)));
    };
  }

  /** The cancellation races with the award, so a job may also have succeeded by then. */
  private static Check cancel() {
    String id = submit(UUID.randomUUID().toString(), "1");
    HttpResponse<byte[]> answer = call(JOBS + "/" + id + "/cancel", "", "");
    JsonNode said = answer.statusCode() == 409 ? outcome(id) : json(answer);
    JsonNode over = outcome(id);
    if (!said.path("finishedAt").isNull()) {
      assertThat(over.path("status")).isEqualTo(said.path("status"));
    }
    int awards = over.path("attempts").size();
    return () -> {
      assertThat(outcome(id).path("status")).isEqualTo(over.path("status"));
      assertThat(STARTED)
          .filteredOn(attempt -> attempt.job().toString().equals(id))
          .as("attempts that started, of %s", over)
          .allMatch(attempt -> attempt.number() <= awards);
    };
  }

  private static String submit(String key, String payload) {
    // Each loss of the worker's power costs an attempt.
    String job = "{\"type\":\"copy\",\"timeout\":\"1h\",\"maxAttempts\":10,\"payload\":";
    return json(call(JOBS, job + payload + "}", key)).path("id").asString();
  }

  private static JsonNode outcome(String id) {
    return await("the outcome of " + id)
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .pollInSameThread()
        .until(
            () -> json(call(JOBS + "/" + id, null, "")), job -> job.path("finishedAt").isString());
  }

  private static JsonNode json(HttpResponse<byte[]> answer) {
    JsonNode body = JsonMapper.shared().readTree(answer.body());
    assertThat(answer.statusCode()).as("%s", body).isBetween(200, 299);
    return body;
  }

  /** A GET, or a POST of the body. It is repeated while the peer is off or blames its disk. */
  private static HttpResponse<byte[]> call(String path, @Nullable String body, String key) {
    return await("an answer to " + path)
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .pollInSameThread()
        .until(() -> once(path, body, key), Optional::isPresent)
        .orElseThrow();
  }

  private static Optional<HttpResponse<byte[]>> once(String path, @Nullable String body, String key)
      throws InterruptedException {
    String url = faults.requester().url();
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + path))
            .timeout(PATIENCE)
            .headers("Authorization", "Bearer " + Machine.KEY, "Content-Type", "application/json");
    if (body != null) {
      request.POST(BodyPublishers.ofString(body));
    }
    if (!key.isEmpty()) {
      request.header("Idempotency-Key", key);
    }
    HttpResponse<byte[]> answer;
    try {
      answer = HTTP.send(request.build(), BodyHandlers.ofByteArray());
    } catch (IOException off) {
      return Optional.empty();
    }
    if (answer.statusCode() < 500) {
      return Optional.of(answer);
    }
    // A machine without power could not have answered at all.
    if (url.equals(faults.requester().url())) {
      assertThat(new String(answer.body(), UTF_8)).containsIgnoringCase("disk");
      assertThat(answer.statusCode()).isEqualTo(503);
    }
    return Optional.empty();
  }
}
