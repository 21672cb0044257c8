package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.LiveJob.Step;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.Bytes;
import io.grapevine.rest.RestTest;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.JobStories;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

public class LiveJobsTest extends RestTest {
  private static final String PATH = "/api/v1/jobs/live";
  private static final String JOB = "{\"type\":\"echo\",\"payload\":1}";

  @Test
  void outputComesWithItsWorkerAndMediaType() throws Exception {
    service.happensLive(
        List.of(output("application/json", "[1,"), output("application/json", "2]"), success()));

    HttpResponse<String> response = post(PATH, JOB);

    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.body()).isEqualTo("[1,2]");
    assertThat(header(response, "Content-Type")).isEqualTo("application/json");
    assertThat(header(response, "Grapevine-Worker")).isEqualTo(Peers.numbered(1).toShortString());
    assertThat(header(response, "X-Accel-Buffering")).isEqualTo("no");
    assertThat(header(response, "Cache-Control")).startsWith("no-store");
    String job = header(response, "Grapevine-Job");
    assertThat(header(response, "Location")).isEqualTo("/api/v1/jobs/" + job);
    assertThat(service.closedLive()).extracting(Object::toString).containsExactly(job);
    assertThat(service.requests().getFirst().options().delivery()).isEqualTo(Delivery.LIVE);
  }

  @Test
  void wholeResultIsSentToo() throws Exception {
    service.happensLive(
        List.of(
            job -> {
              Content result = Content.of("text/plain", "hello".getBytes(UTF_8));
              return new Step.Over(succeeded(job, result), result);
            }));

    HttpResponse<String> response = post(PATH, JOB);

    assertThat(response.body()).isEqualTo("hello");
    assertThat(header(response, "Content-Length")).isEqualTo("5");
    assertThat(header(response, "Content-Type")).isEqualTo("text/plain");
  }

  @ParameterizedTest
  @CsvSource({
    "REFUSED, NO_WORKERS, 503, job-refused, No worker accepted the job",
    "FAILED, INPUT_REJECTED, 422, job-rejected, Job was rejected",
    "FAILED, WORK_FAILED, 502, job-failed, Job failed",
    "CANCELLED, CANCELLED, 502, job-failed, Job failed",
    "EXPIRED, DEADLINE_EXCEEDED, 504, job-expired, Job took too long"
  })
  void failureBeforeOutputIsProblem(
      JobStatus status, FailureCode code, int expected, String slug, String title)
      throws Exception {
    service.happensLive(List.of(failure(status, code)));

    HttpResponse<String> response = post(PATH, JOB);

    assertThat(problem(response, expected, slug, title).path("detail").asString())
        .isEqualTo("the reason");
    assertThat(header(response, "Retry-After")).isEqualTo(expected == 503 ? "5" : "");
  }

  @Test
  void failureAfterOutputEndsEventStreamWithError() throws Exception {
    service.happensLive(
        List.of(
            output("text/event-stream", "data: 1\n\n"),
            failure(JobStatus.FAILED, FailureCode.WORK_FAILED)));

    String body = post(PATH, JOB).body();

    assertThat(body).startsWith("data: 1\n\n\nevent: error\ndata: {").endsWith("}\n\n");
    JsonNode problem = JSON.readTree(body.substring(body.indexOf('{')));
    assertThat(problem.path("type").asString()).isEqualTo("/problems/job-failed");
  }

  @ParameterizedTest
  @CsvSource({"application/x-ndjson, true", "text/plain, true", "text/event-stream, false"})
  void failureAfterOutputBreaksOtherResponses(String mediaType, boolean endsLine) {
    service.happensLive(
        List.of(
            output(mediaType, endsLine ? "1\n" : "data: 1"),
            failure(JobStatus.FAILED, FailureCode.WORK_FAILED)));

    assertThatThrownBy(() -> post(PATH, JOB)).isInstanceOf(IOException.class);
  }

  @Test
  void clientThatDisconnectsBeforeOutputCancelsJob() throws Exception {
    try (Socket _ = request()) {
      await().until(() -> service.requests().size() == 1);
      assertThat(service.closedLive()).isEmpty();
    }

    await().until(() -> service.closedLive().size() == 1);
  }

  @Test
  void clientThatDisconnectsInPauseCancelsJob() throws Exception {
    service.happensLive(List.of(output("text/plain", "1")));
    try (Socket client = request()) {
      assertThat(client.getInputStream().read()).isEqualTo('H');
      assertThat(service.closedLive()).isEmpty();
    }

    await().until(() -> service.closedLive().size() == 1);
  }

  @Test
  void clientMaySendItsNextRequestEarly() throws Exception {
    try (Socket client = request()) {
      await().until(() -> service.requests().size() == 1);
      client
          .getOutputStream()
          .write(
              "GET /api/v1/jobs HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
                  .getBytes(UTF_8));
      service.happensLive(List.of(output("text/plain", "1"), success()));

      assertThat(new String(client.getInputStream().readAllBytes(), UTF_8).split("HTTP/1.1 200"))
          .hasSize(3);
    }
  }

  @Test
  void clientOfStoppingPeerMayRetry() throws Exception {
    service.happensLive(List.of(job -> new Step.Over(job, null)));

    HttpResponse<String> response = post(PATH, JOB);

    problem(response, 503, "not-accepting", "Not accepting jobs");
    assertThat(header(response, "Retry-After")).isEqualTo("5");
  }

  private Socket request() throws IOException {
    Socket socket = new Socket("localhost", port);
    socket.setSoTimeout(10_000);
    socket
        .getOutputStream()
        .write(
            ("POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                    + "Content-Length: %d\r\n\r\n%s")
                .formatted(PATH, JOB.length(), JOB)
                .getBytes(UTF_8));
    return socket;
  }

  @Test
  void liveJobCannotForbidASecondRun() throws Exception {
    HttpResponse<String> response =
        post(PATH, "{\"type\":\"echo\",\"payload\":1,\"delivery\":\"AT_MOST_ONCE\"}");

    assertThat(problem(response, 400, "invalid-job", "Invalid job").path("detail").asString())
        .startsWith("/delivery must be ");
  }

  @Test
  void liveJobCanBeSentAgainAsAnOrdinaryOne() throws Exception {
    HttpResponse<String> response =
        post("/api/v1/jobs", "{\"type\":\"echo\",\"payload\":1,\"delivery\":\"LIVE\"}");

    assertThat(response.statusCode()).isEqualTo(202);
    assertThat(service.requests().getFirst().options().delivery())
        .isEqualTo(Delivery.AT_LEAST_ONCE);
  }

  public static Function<Job, Step> output(String mediaType, String text) {
    return _ -> new Step.Output(Peers.numbered(1), mediaType, Bytes.wrap(text.getBytes(UTF_8)));
  }

  public static Function<Job, Step> success() {
    return job -> new Step.Over(succeeded(job, Content.of("text/plain", new byte[0])), null);
  }

  private static Job succeeded(Job job, Content result) {
    JobEvent.Awarded awarded = JobStories.awarded(job, 1);
    Outcome outcome = JobStories.succeeded(job, awarded.attempt(), 1, result);
    return job.apply(awarded).apply(new JobEvent.Concluded(job.id(), JobStories.NOW, outcome));
  }

  public static Function<Job, Step> failure(JobStatus status, FailureCode code) {
    return job -> {
      Outcome outcome =
          new Outcome(
              job.id(),
              job.spec().type(),
              status,
              Peers.SELF,
              null,
              0,
              Failure.permanent(code, "the reason"),
              null);
      return new Step.Over(
          job.apply(new JobEvent.Concluded(job.id(), JobStories.NOW, outcome)), null);
    };
  }
}
