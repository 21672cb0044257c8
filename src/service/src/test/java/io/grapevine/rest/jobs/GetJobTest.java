package io.grapevine.rest.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.Progress;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.rest.RestTest;
import io.grapevine.rest.model.ResultView;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.JobStories;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

class GetJobTest extends RestTest {

  @Test
  void queuedJobHasEveryMember() throws Exception {
    Job job = service.given("echo", "1", Map.of("a", "b"));

    JsonNode body = json(get("/api/v1/jobs/" + job.id()));

    assertThat(body.propertyNames())
        .containsExactly(
            "id",
            "type",
            "status",
            "result",
            "failure",
            "submittedAt",
            "finishedAt",
            "requester",
            "requesterName",
            "submitter",
            "worker",
            "workerName",
            "labels",
            "timeout",
            "maxAttempts",
            "delivery",
            "requirements",
            "priority",
            "attemptTimeout",
            "workers",
            "callback",
            "runAt",
            "delay",
            "backoff",
            "concurrencyKey",
            "concurrencyLimit",
            "after",
            "afterAny",
            "uniqueKey",
            "payloadFrom",
            "defaulted",
            "queuedFor",
            "waitsFor",
            "waitCause",
            "retrying",
            "error",
            "nextAttemptAt",
            "retryOf",
            "retriedBy",
            "parent",
            "part",
            "children",
            "progress",
            "attempts",
            "bids",
            "refusals",
            "callbackStatus",
            "outcomeOnly");
    assertThat(body.path("submittedAt").asString("")).isEqualTo("2023-11-14T22:13:21Z");
    assertThat(body.path("timeout").asString("")).isEqualTo("PT1M");
    assertThat(body.path("finishedAt").isNull()).isTrue();
    assertThat(body.path("labels").toString()).isEqualTo("{\"a\":\"b\"}");
    assertThat(body.path("requester").asString("")).isEqualTo(Peers.SELF.toString());
    assertThat(body.path("requesterName").asString("")).isEqualTo("me");
  }

  @Test
  void runningJobShowsBidsWithScoreAndVerdict() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.start(service, job);

    JsonNode body = json(get("/api/v1/jobs/" + job.id()));

    assertThat(body.path("status").asString("")).isEqualTo("RUNNING");
    assertThat(body.path("worker").asString("")).isEqualTo(Peers.numbered(1).toString());
    assertThat(body.at("/bids/0/verdict").asString("")).isEqualTo("CHOSEN");
    assertThat(body.at("/bids/0/score").asDouble(-1)).isEqualTo(0.5);
    assertThat(body.at("/bids/1/verdict").asString("")).isEqualTo("OUTBID");
    assertThat(body.at("/bids/1/score").asDouble(-1)).isEqualTo(1);
    assertThat(body.at("/bids/1/worker").asString("")).isEqualTo(Peers.numbered(2).toString());
    assertThat(body.at("/bids/1/load/slots").asInt(0)).isEqualTo(4);
    assertThat(body.at("/attempts/0/startedAt").asString("")).isEqualTo("2026-03-01T12:00:00Z");
    assertThat(body.at("/attempts/0/end").isNull()).isTrue();
  }

  @Test
  void waitingJobSaysWhatItWaitsFor() throws Exception {
    Refusal refusal = new Refusal(1, Peers.SELF, RefusalReason.UNSUITABLE, "it has no gpu");

    assertThat(waitsFor(new WaitReason(Cause.NO_WORKER, List.of(), List.of(), 1)))
        .startsWith("No machine")
        .contains("`echo`");
    assertThat(waitsFor(new WaitReason(Cause.NO_WORKER, List.of(), List.of(refusal), 1)))
        .startsWith("No machine can run the job now. me")
        .endsWith(": it has no gpu.");
    assertThat(waitsFor(new WaitReason(Cause.RETRY, List.of(), List.of(), 1)))
        .contains("retried after a delay");
    assertThat(waitsFor(new WaitReason(Cause.REQUESTER_FULL, List.of(), List.of(), 1)))
        .contains("grapevine.jobs.max-active");
  }

  private String waitsFor(WaitReason reason) throws Exception {
    Job job = service.given("echo", "1", Map.of());
    service.waits(job.id(), reason);
    JsonNode body = json(get("/api/v1/jobs/" + job.id()));
    assertThat(body.path("waitCause").asString("")).isEqualTo(reason.cause().name());
    return body.path("waitsFor").asString("");
  }

  @Test
  void runningJobWaitsForNothing() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    service.waits(job.id(), new WaitReason(Cause.NO_WORKER, List.of(), List.of(), 1));
    JobStories.start(service, job);

    assertThat(json(get("/api/v1/jobs/" + job.id())).path("waitsFor").isNull()).isTrue();
  }

  @Test
  void refusedJobShowsTheRefusals() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.refuse(service, job);

    assertThat(json(get("/api/v1/jobs/" + job.id())).at("/refusals/0/reason").asString(""))
        .isEqualTo("UNSUITABLE");
  }

  @Test
  void jobShowsQueueTimeAndProgress() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    assertThat(json(get("/api/v1/jobs/" + job.id())).path("queuedFor").isNull()).isTrue();
    AttemptId attempt = new AttemptId(job.id(), 1);
    service.happens(
        new JobEvent.Awarded(
            job.id(),
            job.submittedAt().plusMillis(1500),
            attempt,
            Peers.numbered(1),
            ReservationId.NONE,
            JobSamples.TOKEN,
            JobSamples.SLOT_ORIGIN,
            List.of(),
            false,
            null));
    service.happens(
        new JobEvent.ProgressReported(
            job.id(), JobStories.NOW, attempt, new Progress(40, "page 2 of 5")));

    JsonNode body = json(get("/api/v1/jobs/" + job.id()));

    assertThat(body.path("queuedFor").asString("")).isEqualTo("PT1.5S");
    assertThat(body.path("progress").toString())
        .isEqualTo("{\"percent\":40,\"message\":\"page 2 of 5\",\"at\":\"2026-03-01T12:00:00Z\"}");
    assertThat(body.at("/attempts/0/progress")).isEqualTo(body.path("progress"));
    JobStories.failOver(service, job);
    body = json(get("/api/v1/jobs/" + job.id()));
    assertThat(body.path("progress").isNull()).isTrue();
    assertThat(body.at("/attempts/0/progress/percent").asInt(0)).isEqualTo(40);
    assertThat(body.at("/attempts/1/progress").isNull()).isTrue();
  }

  @Test
  void resumedJobShowsItsNewRequester() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    service.happens(new JobEvent.Resumed(job.id(), JobStories.NOW, Peers.numbered(9)));

    assertThat(json(get("/api/v1/jobs/" + job.id())).path("requester").asString(""))
        .isEqualTo(Peers.numbered(9).toString());
    assertThat(json(get("/api/v1/jobs/" + job.id() + "/events")).at("/items/1").toString())
        .isEqualTo(
            "{\"sequence\":2,\"kind\":\"RESUMED\",\"at\":\"2026-03-01T12:00:00Z\","
                + "\"requester\":\"%s\"}".formatted(Peers.numbered(9)));
  }

  @Test
  void failedAttemptShowsItsReason() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.start(service, job);
    JobStories.failOver(service, job);
    JobStories.deliver(service, job, 2, "application/json", "{\"n\":1.10}");

    JsonNode body = json(get("/api/v1/jobs/" + job.id()));

    assertThat(body.path("attempts")).hasSize(2);
    assertThat(body.at("/attempts/0/end").asString("")).isEqualTo("CONNECTION_LOST");
    assertThat(body.at("/attempts/0/detail").asString("")).isEqualTo("connection reset");
    assertThat(body.at("/attempts/1/end").asString("")).isEqualTo("SUCCEEDED");
    assertThat(body.at("/bids/0/verdict").asString("")).isEqualTo("FAILED");
    assertThat(body.at("/bids/2/verdict").asString("")).isEqualTo("CHOSEN");
    assertThat(body.at("/bids/2/attempt").asInt(0)).isEqualTo(2);
    assertThat(body.path("worker").asString("")).isEqualTo(Peers.numbered(2).toString());
  }

  @Test
  void resultStaysAsTheWorkerWroteIt() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "application/json", "{ \"n\": 1.10, \"a\": [1e5] }");

    String body = get("/api/v1/jobs/" + job.id()).body();

    assertThat(body).contains("\"json\":{ \"n\": 1.10, \"a\": [1e5] }");
    JsonNode result = JSON.readTree(body).path("result");
    assertThat(result.path("mediaType").asString("")).isEqualTo("application/json");
    assertThat(result.path("size").asInt(0)).isEqualTo(25);
    assertThat(result.path("digest").asString("")).hasSize(64);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{\"n\":", "1,\"status\":\"FAILED\"", "", "{} {}", "\u0000"})
  void malformedJsonResultIsLeftOut(String result) throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "application/json", result);

    JsonNode body = json(get("/api/v1/jobs/" + job.id()));

    assertThat(body.path("status").asString("")).isEqualTo("SUCCEEDED");
    assertThat(body.path("result").path("json").isNull()).isTrue();
  }

  @Test
  void inlineResultHasALimit() throws Exception {
    Job small = service.given("echo", "1", Map.of());
    JobStories.succeed(service, small, "text/x+json", quoted(ResultView.MAX_JSON_SIZE));
    Job large = service.given("echo", "1", Map.of());
    JobStories.succeed(service, large, "text/x+json", quoted(ResultView.MAX_JSON_SIZE + 1));

    assertThat(json(get("/api/v1/jobs/" + small.id())).at("/result/json").asString(""))
        .isNotEmpty();
    assertThat(json(get("/api/v1/jobs/" + large.id())).at("/result/json").isNull()).isTrue();
  }

  private static String quoted(int size) {
    return "\"" + "x".repeat(size - 2) + "\"";
  }

  @Test
  void refusedJobShowsItsFailure() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.fail(service, job);

    JsonNode body = json(get("/api/v1/jobs/" + job.id()));

    assertThat(body.path("status").asString("")).isEqualTo("REFUSED");
    assertThat(body.path("failure").toString())
        .isEqualTo("{\"code\":\"NO_WORKERS\",\"detail\":\"start a worker\",\"retryable\":true}");
    assertThat(body.path("result").isNull()).isTrue();
  }

  @Test
  void unknownJobAnswerSaysWhy() throws Exception {
    String id = "00000000-0000-7000-8000-000000000000";

    JsonNode body = problem(get("/api/v1/jobs/" + id), 404, "job-not-found", "Job not found");
    assertThat(body.path("detail").asString("")).contains(id, "retention period has passed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"00000000-0000-7000-8000-000000000000", "nonsense", "1", "%20"})
  void unknownJobIsNotFound(String id) throws Exception {
    problem(get("/api/v1/jobs/" + id), 404, "job-not-found", "Job not found");
    problem(get("/api/v1/jobs/" + id + "/result"), 404, "job-not-found", "Job not found");
    problem(get("/api/v1/jobs/" + id + "/events"), 404, "job-not-found", "Job not found");
    problem(post("/api/v1/jobs/" + id + "/cancel", ""), 404, "job-not-found", "Job not found");
  }

  @Test
  void cancellationIsAnsweredWhenItIsStored() throws Exception {
    Job job = service.given("echo", "1", Map.of());

    var response = send(to("/api/v1/jobs/" + job.id() + "/cancel").POST(BodyPublishers.noBody()));

    assertThat(response.statusCode()).isEqualTo(202);
    assertThat(json(response).path("id").asString("")).isEqualTo(job.id().toString());
    assertThat(json(response).path("status").asString("")).isEqualTo("CANCELLED");
  }

  @Test
  void finishedJobCannotBeCancelled() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    JobStories.fail(service, job);

    JsonNode problem =
        problem(
            post("/api/v1/jobs/" + job.id() + "/cancel", "{}"),
            409,
            "job-finished",
            "Job is finished");
    assertThat(problem.path("detail").asString("")).contains("REFUSED");
  }
}
