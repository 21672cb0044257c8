package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.ListTypes;
import io.grapevine.job.Priority;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.JsonText;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.RestTest;
import io.grapevine.testing.FakeCoordinationService;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.StubJobTrees;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

class BatchesTest extends RestTest {
  private static final JobId ID = JobSamples.job(7);

  private static Job batch() {
    return Job.submitted(submitted(ID));
  }

  private static JobEvent.Submitted submitted(JobId id) {
    JobSpec spec =
        new JobSpec(
            id,
            new WorkType("echo"),
            Content.of(ListTypes.ITEMS, "1\n2\n".getBytes(UTF_8)),
            JobSamples.OPTIONS,
            null,
            "ada");
    return new JobEvent.Submitted(id, JobSamples.START, spec, JobSamples.peer(1));
  }

  private HttpResponse<String> submitLines(String query, String body, String... headers)
      throws Exception {
    var request =
        to("/api/v1/batches" + query)
            .header("Content-Type", "application/x-ndjson")
            .POST(BodyPublishers.ofString(body));
    return send(headers.length == 0 ? request : request.headers(headers));
  }

  private String items(JobRequest request) {
    assertThat(request.payload().mediaType()).isEqualTo("application/x-ndjson");
    return new String(request.payload().bytes().array(), UTF_8);
  }

  @Test
  void batchHasOneItemPerLine() throws Exception {
    service.given(submitted(ID));
    service.answerNext(new Submission.Accepted(batch()));

    HttpResponse<String> answer =
        submitLines(
            "?type=echo&timeout=PT5M&label=team=a&maxAttempts=4&delivery=AT_MOST_ONCE&priority=LOW",
            "{\"a\":\t1}\r\n[2]",
            "Idempotency-Key",
            "k");
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
    assertThat(header(answer, "Location")).isEqualTo("/api/v1/jobs/" + ID);
    JobRequest request = service.requests().getLast();
    assertThat(items(request)).isEqualTo("{\"a\": 1}\n[2]\n");
    assertThat(request.options().timeout()).isEqualTo(Duration.ofMinutes(5));
    assertThat(request.options().labels()).containsEntry("team", "a");
    assertThat(request.options().maxAttempts()).isEqualTo(4);
    assertThat(request.options().delivery()).isEqualTo(Delivery.AT_MOST_ONCE);
    assertThat(request.options().priority()).isEqualTo(Priority.LOW);
    assertThat(request.idempotencyKey()).isEqualTo("k");
    JsonNode body = json(answer);
    assertThat(body.path("status").asString()).isEqualTo("QUEUED");
    assertThat(body).isEqualTo(json(get("/api/v1/jobs/" + ID)));
  }

  @Test
  void queryOptionsReachTheService() throws Exception {
    service.answerNext(new Submission.Accepted(batch()));
    String hard = "{\"hard\":[{\"attribute\":\"region\",\"is\":\"EQUALS\",\"value\":\"eu\"}]}";
    PeerId one = Peers.numbered(1);
    PeerId other = Peers.numbered(2);
    HttpResponse<String> answer =
        submitLines(
            "?type=echo&attemptTimeout=PT5S&worker=%s&worker=%s&requirements=%s"
                .formatted(one, other, URLEncoder.encode(hard, UTF_8)),
            "1");
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
    JobOptions asked = service.requests().getLast().options();
    assertThat(asked.attemptTimeout()).hasSeconds(5);
    assertThat(asked.workers()).containsExactlyInAnyOrder(one, other);
    assertThat(asked.requirements().hard())
        .containsExactly(new Requirement("region", Comparison.EQUALS, "eu"));
  }

  /** Each would mean something else for a batch than for a job. */
  @Test
  void optionsOfJobsAloneAreRefused() throws Exception {
    for (String option : List.of("workers=x", "labels=a")) {
      JsonNode problem =
          problem(
              submitLines("?type=echo&" + option, "1\n"),
              400,
              "invalid-request",
              "Invalid request");
      String name = option.replaceAll("=.*", "");
      assertThat(problem.path("errors").get(0).path("parameter").asString()).isEqualTo(name);
      assertThat(problem.path("errors").get(0).path("detail").asString())
          .contains("is not a parameter of this call", "requirements", "worker");
    }
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void malformedRequirementsAndWorkersAreRefused() throws Exception {
    for (String requirements : List.of("x", "{", "{}{}", "[", "")) {
      int status =
          submitLines("?type=echo&requirements=" + URLEncoder.encode(requirements, UTF_8), "1\n")
              .statusCode();
      assertThat(status).as(requirements).isEqualTo(400);
    }
    problem(
        submitLines("?type=echo&requirements=" + URLEncoder.encode("{\"a\":1}", UTF_8), "1\n"),
        400,
        "invalid-job",
        "Invalid job");
    problem(submitLines("?type=echo&worker=x", "1\n"), 400, "invalid-request", "Invalid request");
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void batchCanBeOneDocument() throws Exception {
    service.answerNext(new Submission.Accepted(batch()));
    HttpResponse<String> answer =
        post("/api/v1/batches", "{\"type\":\"echo\",\n\"items\":[{\"a\":\n1}, \"x\",3 ]}");
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
    assertThat(items(service.requests().getLast())).isEqualTo("{\"a\": 1}\n\"x\"\n3\n");
  }

  @Test
  void batchWithoutBodyIsRefused() throws Exception {
    HttpRequest.Builder untyped = to("/api/v1/batches?type=echo").POST(BodyPublishers.noBody());
    assertThat(send(untyped).statusCode()).isEqualTo(415);
    assertThat(send(untyped.header("Content-Type", "image/")).statusCode()).isEqualTo(415);
  }

  @Test
  void emptyListsMeanLeftOut() throws Exception {
    service.answerNext(new Submission.Accepted(batch()));
    HttpResponse<String> answer =
        post(
            "/api/v1/batches?type=echo&label=&worker=&requirements=null",
            "{\"type\":null,\"items\":[1]}");
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
    JobRequest request = service.requests().getLast();
    assertThat(request.options().labels()).isEmpty();
    assertThat(request.options()).isEqualTo(JobOptions.DEFAULTS);
  }

  @Test
  void itemsAreNestedAsDeepAsPayloadsOfJobs() throws Exception {
    String deepest = nested(JsonText.MAX_DEPTH);
    service.answerNext(new Submission.Accepted(batch()));
    assertThat(submitLines("?type=echo", deepest).statusCode()).isEqualTo(202);
    service.answerNext(new Submission.Accepted(batch()));
    assertThat(post("/api/v1/batches?type=echo", "{\"items\":[" + deepest + "]}").statusCode())
        .isEqualTo(202);
    JsonNode problem =
        problem(
            submitLines("?type=echo", "[" + deepest + "]"), 400, "invalid-batch", "Invalid batch");
    assertThat(problem.path("detail").asString())
        .contains("nested 500 levels deep")
        .doesNotContain("StreamReadConstraints");
    problem(
        post("/api/v1/batches?type=echo", "{\"items\":[[" + deepest + "]]}"),
        400,
        "invalid-batch",
        "Invalid batch");
  }

  @Test
  void errorNamesTheWrongLine() throws Exception {
    for (String bad : List.of("{\"a\":", "1 2", "{\"a\":1,\"a\":2}", "[{\"b\":{},\"b\":{}}]")) {
      JsonNode problem =
          problem(
              submitLines("?type=echo", "1\n" + bad + "\n3\n"),
              400,
              "invalid-batch",
              "Invalid batch");
      assertThat(problem.path("detail").asString()).contains("line 2");
      assertThat(problem.path("errors").get(0).path("pointer").asString()).isEqualTo("/items/1");
    }
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void errorNamesTheItemThatDoesNotMatchItsSchema() throws Exception {
    service.answerNext(
        new Submission.InvalidPayload(List.of(new PayloadError("/16/url", "is missing"))));
    JsonNode problem =
        problem(
            submitLines("?type=echo", "1\n\n".repeat(17)), 400, "invalid-batch", "Invalid batch");
    assertThat(problem.path("detail").asString()).contains("Item 17 (line 33)", "is missing");
  }

  @Test
  void malformedBatchIsRefused() throws Exception {
    problem(submitLines("?type=echo", ""), 400, "invalid-batch", "Invalid batch");
    problem(
        submitLines("?type=echo", "1\n".repeat(100_001)), 400, "invalid-batch", "Invalid batch");
    problem(submitLines("", "1\n"), 400, "invalid-request", "Invalid request");
    problem(submitLines("?type=echo&colour=red", "1\n"), 400, "invalid-request", "Invalid request");
    problem(submitLines("?type=echo&timeout=5", "1\n"), 400, "invalid-request", "Invalid request");
    problem(submitLines("?type=echo&priority=x", "1\n"), 400, "invalid-request", "Invalid request");
    problem(post("/api/v1/batches", "[1] 2"), 400, "malformed-json", "Malformed JSON");
    problem(
        post("/api/v1/batches", "{\"type\":\"echo\",\"item\":[1]}"),
        400,
        "invalid-batch",
        "Invalid batch");
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void waitingBatchSaysWhyWorkersRefuseIt() throws Exception {
    service.given(submitted(ID));
    service.happens(new JobEvent.FannedOut(ID, JobSamples.START, null, null));
    JobId item = service.given("echo", "1", Map.of()).id();
    service.givenTrees(
        new StubJobTrees() {
          @Override
          public Optional<JobId> firstUnfinished(JobId parent) {
            return Optional.of(item);
          }
        });
    Refusal refusal = new Refusal(1, JobSamples.peer(3), RefusalReason.UNSUITABLE, "not this one");
    service.waits(item, new WaitReason(WaitReason.Cause.NO_WORKER, List.of(), List.of(refusal), 2));

    JsonNode refusals = json(get("/api/v1/jobs/" + ID)).path("refusals");

    assertThat(refusals).hasSize(1);
    assertThat(refusals.get(0).path("reason").asString()).isEqualTo("UNSUITABLE");
    assertThat(refusals.get(0).path("detail").asString()).isEqualTo("not this one");
    assertThat(json(get("/api/v1/jobs/" + ID)).path("waitsFor").asString(""))
        .contains("not this one");

    service.waits(
        item,
        new WaitReason(
            WaitReason.Cause.BUSY,
            List.of(new WaitReason.AwaitedWorker(JobSamples.peer(3), null)),
            List.of(),
            2));
    assertThat(json(get("/api/v1/jobs/" + ID)).path("refusals")).isEmpty();
  }

  @Test
  void blockedParentReportsItsWaitCause() throws Exception {
    service.given(submitted(ID));
    service.happens(new JobEvent.FannedOut(ID, JobSamples.START, null, null));
    service.givenTrees(
        new StubJobTrees() {
          @Override
          public Optional<WaitReason.Cause> obstacle(JobId parent) {
            return Optional.of(WaitReason.Cause.DISK_FULL);
          }
        });

    JsonNode parent = json(get("/api/v1/jobs/" + ID));
    assertThat(parent.path("waitCause").asString("")).isEqualTo("DISK_FULL");
    assertThat(parent.path("waitsFor").asString(""))
        .contains("Free some space")
        .doesNotContain("release");
  }

  @Test
  void resultsAreStreamed() throws Exception {
    service.given(submitted(ID));
    service.givenChildren(
        FakeCoordinationService.child(1, "7"), FakeCoordinationService.child(2, "[\n8]"));
    service.cancel(ID, "This ends the stream.");
    for (String query : List.of("", "?follow=true")) {
      HttpResponse<String> answer = get("/api/v1/batches/" + ID + "/results" + query);
      assertThat(answer.statusCode()).isEqualTo(200);
      assertThat(header(answer, "Content-Type")).startsWith("application/x-ndjson");
      assertThat(answer.body())
          .isEqualTo("{\"item\":1,\"result\":7}\n{\"item\":2,\"result\":[ 8]}\n");
      assertThat(header(answer, "X-Accel-Buffering")).isEqualTo(query.isEmpty() ? "" : "no");
    }
    HttpResponse<String> head = send(to("/api/v1/batches/" + ID + "/results?follow=true").HEAD());
    assertThat(header(head, "X-Accel-Buffering")).as("follows without a reader").isEmpty();
    assertThat(get("/api/v1/batches/" + ID + "/results?after=1").body())
        .isEqualTo("{\"item\":2,\"result\":[ 8]}\n");
    for (String query : List.of("follow=perhaps", "after=0", "after=x")) {
      problem(
          get("/api/v1/batches/" + ID + "/results?" + query),
          400,
          "invalid-request",
          "Invalid request");
    }
  }

  @Test
  void resultsCanBeLimitedToFailures() throws Exception {
    service.given(submitted(ID));
    String failures =
        """
        {"item":2,"failure":{"code":"WORK_FAILED","detail":"no","retryable":false}}
        {"item":3,"failure":{"code":"WORK_FAILED","detail":"no","retryable":false}}
        """;
    Failure failure = Failure.permanent(FailureCode.WORK_FAILED, "no");
    JobTrees.Ended success = FakeCoordinationService.child(1, "{\"item\":1,\"failure\":{}}");
    service.givenChildren(
        success,
        new JobTrees.Ended(JobSamples.job(2), 2, 2, failure, success.result()),
        new JobTrees.Ended(JobSamples.job(3), 3, 3, failure, success.result()));

    assertThat(get("/api/v1/batches/" + ID + "/results?failed=true").body()).isEqualTo(failures);
  }

  @Test
  void batchThatIsDeletedBeforeAnyLineIsSentIsNotFound() throws Exception {
    givenBatchThatIsDeletedAfterItsFirstResult("7");

    problem(get("/api/v1/batches/" + ID + "/results"), 404, "batch-not-found", "Batch not found");
  }

  @ParameterizedTest
  @CsvSource({"false, 100000", "true, 100000", "true, 1"})
  void downloadBreaksIfItsBatchIsDeleted(boolean follow, int digits) {
    givenBatchThatIsDeletedAfterItsFirstResult("7".repeat(digits));

    assertThatIOException()
        .isThrownBy(() -> get("/api/v1/batches/" + ID + "/results?follow=" + follow));
  }

  private void givenBatchThatIsDeletedAfterItsFirstResult(String json) {
    service.given(submitted(ID));
    service.givenTrees(
        new StubJobTrees() {
          @Override
          public List<Ended> endedAfter(JobId parent, int sequence) {
            service.reset();
            return List.of(FakeCoordinationService.child(1, json));
          }
        });
  }

  @Test
  void unknownBatchIsNotFound() throws Exception {
    problem(get("/api/v1/batches/" + ID + "/results"), 404, "batch-not-found", "Batch not found");
    problem(get("/api/v1/batches/x/results"), 404, "batch-not-found", "Batch not found");
  }

  @Test
  void resultThatIsNoJsonValueCannotForgeALine() throws Exception {
    service.given(submitted(ID));
    service.givenChildren(FakeCoordinationService.child(1, "1}\n{"));

    assertThat(get("/api/v1/batches/" + ID + "/results").body())
        .isEqualTo("{\"item\":1,\"mediaType\":\"application/json\",\"base64\":\"MX0Kew==\"}\n");
  }
}
