package io.grapevine.rest.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.Job;
import io.grapevine.rest.RestTest;
import io.grapevine.testing.JobStories;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import tools.jackson.databind.JsonNode;

@Tag("slow")
class FollowJobsTest extends RestTest {
  @Autowired EventStreams streams;
  private final List<InputStream> opened = new ArrayList<>();

  @AfterEach
  void closeStreams() throws IOException {
    for (InputStream stream : opened) {
      stream.close();
    }
    await().until(() -> streams.openCount() == 0);
  }

  @Test
  void streamSendsChangedJobsAsTheListShowsThem() throws Exception {
    Job job = service.given("echo", "1", Map.of("team", "search"));
    BufferedReader lines = open("");
    assertThat(next(lines).name()).as("what was before is in the list").isEqualTo("reload");

    JobStories.fail(service, job);

    Event event = next(lines);
    assertThat(event.name()).isEqualTo("job");
    assertThat(event.data()).isEqualTo(json(get("/api/v1/jobs")).at("/items/0"));
  }

  @Test
  void streamEscapesTheLineSeparatorsOfUnicode() throws Exception {
    Job job = service.given("echo", "1", Map.of("team", "a\u2028b"));
    BufferedReader lines = open("");
    next(lines);

    JobStories.fail(service, job);

    assertThat(lines.lines().filter(line -> line.contains("team")).findFirst())
        .hasValueSatisfying(data -> assertThat(data).contains("a\\u2028b"));
  }

  @Test
  void streamAppliesFilters() throws Exception {
    Job other = service.given("echo", "1", Map.of());
    Job wanted = service.given("web-scrape", "1", Map.of("team", "a,b"));
    BufferedReader lines = open("?type=web-scrape&status=REFUSED&label=team=a,b");
    next(lines);

    JobStories.start(service, wanted);
    JobStories.fail(service, other);
    JobStories.fail(service, wanted);

    assertThat(next(lines).data().path("id").asString("")).isEqualTo(wanted.id().toString());
  }

  @Test
  void streamResumesAfterLastEventId() throws Exception {
    Job first = service.given("echo", "1", Map.of());
    Job second = service.given("echo", "1", Map.of());
    BufferedReader lines = open("");
    next(lines);
    JobStories.fail(service, first);
    String last = next(lines).id();
    JobStories.fail(service, second);

    Event resumed = next(open("", "Last-Event-ID", last));

    assertThat(resumed.name()).isEqualTo("job");
    assertThat(resumed.data().path("id").asString("")).isEqualTo(second.id().toString());
  }

  @Test
  void streamThatCannotResumeSendsReload() throws Exception {
    assertThat(next(open("", "Last-Event-ID", "0badc0de-17")).name()).isEqualTo("reload");
  }

  @Test
  void streamsOfAllKindsShareOneLimit() throws Exception {
    next(open(""));
    next(open(""));

    problem(get("/api/v1/jobs/events"), 503, "too-many-streams", "Too many event streams");
  }

  @Test
  void headRequestOpensNoStream() throws Exception {
    HttpResponse<String> response = send(to("/api/v1/jobs/events").HEAD());

    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(header(response, "Content-Type")).startsWith("text/event-stream");
    assertThat(streams.openCount()).isZero();
  }

  @Test
  void misspeltFilterIsRefused() throws Exception {
    problem(get("/api/v1/jobs/events?state=FAILED"), 400, "invalid-request", "Invalid request");
  }

  private BufferedReader open(String query, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        to("/api/v1/jobs/events" + query).header("Accept", "text/event-stream");
    if (headers.length > 0) {
      request.headers(headers);
    }
    HttpResponse<InputStream> response = CLIENT.send(request.build(), BodyHandlers.ofInputStream());
    assertThat(response.statusCode()).isEqualTo(200);
    opened.add(response.body());
    return new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8));
  }

  private static Event next(BufferedReader lines) throws IOException {
    String id = "";
    String name = "";
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      if (line.startsWith("id: ")) {
        id = line.substring(4);
      } else if (line.startsWith("event: ")) {
        name = line.substring(7);
      } else if (line.startsWith("data: ")) {
        return new Event(id, name, JSON.readTree(line.substring(6)));
      }
    }
    throw new IOException("The stream is over.");
  }

  private record Event(String id, String name, JsonNode data) {}
}
