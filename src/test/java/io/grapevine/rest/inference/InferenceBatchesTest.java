package io.grapevine.rest.inference;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.job.Announcement;
import io.grapevine.job.BatchProgress;
import io.grapevine.job.Comparison;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Requirement;
import io.grapevine.rest.FakeBatchService;
import io.grapevine.rest.RestTest;
import io.grapevine.rest.model.Labels;
import io.grapevine.testing.JobSamples;
import io.grapevine.work.models.InferenceHandler;
import io.grapevine.work.models.Model;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import tools.jackson.databind.JsonNode;

class InferenceBatchesTest extends RestTest {
  private static final String LINE =
      "{\"custom_id\":\"%s\",\"method\":\"POST\",\"url\":\"/v1/chat/completions\",\"body\":{\"model\":\"%s\",\"messages\":[]%s}}\n";
  private static final String TWO = LINE.formatted("a", "m", "") + LINE.formatted("b", "m", "");

  @Autowired private FakeBatchService batches;

  private HttpResponse<String> upload(String purpose, String file) throws Exception {
    String form =
        """
        --x\r
        Content-Disposition: form-data; name="file"; filename="../night ly.jsonl"\r
        Content-Type: application/octet-stream\r
        \r
        %s\r
        --x\r
        Content-Disposition: form-data; name="purpose"\r
        \r
        %s\r
        --x--\r
        """
            .formatted(file, purpose);
    return send(
        to("/v1/files")
            .header("Content-Type", "multipart/form-data; boundary=x")
            .POST(BodyPublishers.ofString(form)));
  }

  private HttpResponse<String> create(String lines, String more) throws Exception {
    String file = json(upload("batch", lines)).path("id").asString();
    return post(
        "/v1/batches",
        "{\"input_file_id\":\"%s\",\"endpoint\":\"/v1/chat/completions\",\"completion_window\":\"24h\"%s}"
            .formatted(file, more));
  }

  private String message(HttpResponse<String> refusal) {
    assertThat(refusal.statusCode()).as(refusal.body()).isEqualTo(400);
    assertThat(service.requests()).isEmpty();
    return refusal.body();
  }

  private JsonNode end(JobId batch, JobStatus status) throws Exception {
    Failure failure = new Failure(FailureCode.WORK_FAILED, "1 of 2 items failed.", false);
    service.happens(
        new JobEvent.Concluded(
            batch,
            JobSamples.START,
            new Outcome(
                batch, InferenceHandler.TYPE, status, JobSamples.peer(1), null, 1, failure, null)));
    return json(get("/v1/batches/batch_" + batch));
  }

  @Test
  void uploadedFileIsKeptOverARestartUntilItIsDeleted() throws Exception {
    JsonNode file = json(upload("batch", TWO));
    String path = "/v1/files/" + file.path("id").asString();
    assertThat(file.path("object").asString()).isEqualTo("file");
    assertThat(file.path("bytes").asInt()).isEqualTo(TWO.length());
    assertThat(file.path("filename").asString()).isEqualTo(".._night_ly.jsonl");
    assertThat(json(get(path))).isEqualTo(file);
    assertThat(get(path + "/content", "Accept", "application/binary").body()).isEqualTo(TWO);
    assertThat(json(get("/v1/files")).path("data").valueStream()).contains(file);

    UploadedFiles restarted = new UploadedFiles(Path.of("target/uploads"));
    assertThat(restarted.get(file.path("id").asString()).path()).hasContent(TWO);
    restarted.close();

    assertThat(json(send(to(path).DELETE())).path("deleted").asBoolean()).isTrue();
    assertThat(get(path).statusCode()).isEqualTo(404);
    assertThat(get(path + "/content").statusCode()).isEqualTo(404);
  }

  @Test
  void formThatBreaksOffLeavesNoFile() throws Exception {
    int before = json(get("/v1/files")).path("data").size();
    String form =
        "--x\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a\"\r\n\r\n" + TWO;

    HttpResponse<String> response =
        send(
            to("/v1/files")
                .header("Content-Type", "multipart/form-data; boundary=x")
                .POST(BodyPublishers.ofString(form)));

    assertThat(message(response)).contains("The form cannot be read");
    assertThat(json(get("/v1/files")).path("data").size()).isEqualTo(before);
  }

  @Test
  void filesForOtherPurposesAreNotKept() throws Exception {
    int before = json(get("/v1/files")).path("data").size();
    assertThat(upload("fine-tune", TWO).statusCode()).isEqualTo(400);
    assertThat(upload("batch", "x".repeat(BODY_MAX)).statusCode()).isEqualTo(413);
    assertThat(json(get("/v1/files")).path("data").size()).isEqualTo(before);
    assertThat(Path.of("target/uploads").toFile().list())
        .noneMatch(name -> name.startsWith("unfinished"));
  }

  @Test
  void eachLineIsAnItemForAWorkerWithTheModel() throws Exception {
    batches.say(new BatchProgress(2, 0, 0, 0, 0, 0));
    JsonNode batch =
        json(
            create(TWO, ",\"metadata\":{\"team\":\"a\"},\"output_expires_after\":{\"seconds\":1}"));
    JobRequest request = service.requests().getLast();
    assertThat(request.type().name()).isEqualTo("inference");
    assertThat(new String(request.payload().bytes().array(), UTF_8)).isEqualTo(TWO);
    assertThat(request.options().timeout()).isEqualTo(Duration.ofHours(24));
    assertThat(request.options().requirements().hard())
        .containsExactly(new Requirement("model", Comparison.EQUALS, "m"));
    assertThat(batch.path("status").asString()).isEqualTo("in_progress");
    assertThat(batch.path("endpoint").asString()).isEqualTo("/v1/chat/completions");
    assertThat(batch.path("input_file_id").asString()).startsWith("file-");
    assertThat(batch.path("model").asString()).isEqualTo("m");
    assertThat(batch.path("metadata")).isEqualTo(JSON.readTree("{\"team\":\"a\"}"));
    assertThat(batch.path("request_counts").path("total").asInt()).isEqualTo(2);
    assertThat(batch.has("output_file_id")).isFalse();
    String id = batch.path("id").asString();
    assertThat(json(get("/v1/batches/" + id))).isEqualTo(batch);
    assertThat(json(get("/v1/batches?limit=1")).path("data").get(0)).isEqualTo(batch);
    assertThat(json(get("/v1/batches?after=" + id)).path("data").isEmpty()).isTrue();
    assertThat(json(post("/v1/batches/" + id + "/cancel", "")).path("status").asString())
        .isEqualTo("cancelled");
  }

  @Test
  void batchForAModelThatIsNotThereSaysSo() throws Exception {
    JsonNode batch = json(create(TWO, ""));
    assertThat(batch.path("status").asString()).isEqualTo("in_progress");
    assertThat(batch.at("/errors/data/0/message").asString())
        .contains("No machine that is on", "waits");
    service.know(
        new KnownPeer(
            new Announcement(
                JobSamples.peer(3),
                "",
                new TreeSet<>(),
                null,
                "1.0",
                List.of(new Model("m", 0, "", false).toVariant())),
            JobSamples.START,
            false));
    assertThat(json(get("/v1/batches/" + batch.path("id").asString())).has("errors")).isFalse();
  }

  @Test
  void itemsHaveNoStream() throws Exception {
    String more = ",\"stream\":true,\"stream_options\":{\"include_usage\":true}";
    assertThat(create(LINE.formatted("a", "m", more), "").statusCode()).isEqualTo(200);
    assertThat(new String(service.requests().getLast().payload().bytes().array(), UTF_8))
        .isEqualTo(LINE.formatted("a", "m", ""));
  }

  @Test
  void errorNamesTheWrongLine() throws Exception {
    assertThat(message(create(TWO + "{", ""))).contains("line 3", "not one JSON value");
    assertThat(message(create(TWO + "7", ""))).contains("Line 3", "custom_id");
    assertThat(message(create(TWO + LINE.formatted("a", "m", ""), "")))
        .contains("Line 3", "custom_id of an earlier line");
    assertThat(message(create(TWO + LINE.formatted("c", "n", ""), "")))
        .contains("Line 3", "another model");
    assertThat(message(create(LINE.formatted("a", "", ""), ""))).contains("Line 1", "no model");
    assertThat(message(create(TWO.replace("chat/", ""), ""))).contains("Line 1", "url");
    assertThat(message(create(TWO, ",\"metadata\":{\"a\":\"%s\"}".formatted("x".repeat(300)))))
        .contains("metadata");
    String tooMany =
        IntStream.range(0, Labels.COUNT_MAX - 1)
            .mapToObj("\"k%d\":\"v\""::formatted)
            .collect(Collectors.joining(","));
    assertThat(message(create(TWO, ",\"metadata\":{" + tooMany + "}"))).contains("at most 30");
    assertThat(message(create("", ""))).contains("no items");
  }

  @Test
  void batchOfAnUnknownFileIsRefused() throws Exception {
    HttpResponse<String> answer =
        post("/v1/batches", "{\"input_file_id\":\"file-x\",\"completion_window\":\"24h\"}");
    assertThat(answer.statusCode()).isEqualTo(404);
    assertThat(answer.body()).contains("file-x", "Upload it again");

    service.names().heard(JobSamples.peer(3), "attic");
    JobId id = JobId.of(JobSamples.peer(3), 1, 1, 1);
    HttpResponse<String> unreachable =
        post("/v1/batches", "{\"input_file_id\":\"file-%s\"}".formatted(id));
    assertThat(unreachable.statusCode()).isEqualTo(503);
    assertThat(unreachable.body()).contains("attic has the file");
  }

  @Test
  void responsesAndErrorsAreInTwoFiles() throws Exception {
    JsonNode created = json(create(TWO, ""));
    JobId id = JobId.parse(created.path("id").asString().substring(6)).orElseThrow();
    batches.say(
        new BatchProgress(2, 0, 1, 1, 2, 1),
        "{\"item\":2,\"failure\":{\"code\":\"WORK_FAILED\",\"retryable\":false,\"detail\":\"too"
            + " long\"}}\n",
        "{\"item\":1,\"result\":{\"text\":\"\u2028}\"}}\n");
    batches.hold(service.requests().getLast().payload());
    JsonNode batch = end(id, JobStatus.FAILED);
    assertThat(batch.path("status").asString()).isEqualTo("completed");
    assertThat(batch.path("completed_at").asLong()).isEqualTo(JobSamples.START.getEpochSecond());

    String output = batch.path("output_file_id").asString();
    assertThat(json(get("/v1/files/" + output)).path("purpose").asString())
        .isEqualTo("batch_output");
    String lines = get("/v1/files/" + output + "/content", "Accept", "application/binary").body();
    assertThat(lines).endsWith("}\n").hasLineCount(1);
    JsonNode response = JSON.readTree(lines);
    assertThat(response.path("custom_id").asString()).isEqualTo("a");
    assertThat(response.path("error").isNull()).isTrue();
    assertThat(response.path("response").path("status_code").asInt()).isEqualTo(200);
    assertThat(response.path("response").path("body").path("text").asString()).isEqualTo("\u2028}");

    String errors = batch.path("error_file_id").asString();
    JsonNode error = JSON.readTree(get("/v1/files/" + errors + "/content").body());
    assertThat(error.path("custom_id").asString()).isEqualTo("b");
    assertThat(error.path("response").isNull()).isTrue();
    assertThat(error.path("error"))
        .isEqualTo(JSON.readTree("{\"code\":\"work_failed\",\"message\":\"too long\"}"));
  }

  @Test
  void batchThatNoWorkerAcceptedHasFailed() throws Exception {
    JsonNode created = json(create(TWO, ""));
    batches.say(new BatchProgress(2, 0, 0, 0, 0, 0));
    JobId id = JobId.parse(created.path("id").asString().substring(6)).orElseThrow();
    JsonNode batch = end(id, JobStatus.REFUSED);
    assertThat(batch.path("status").asString()).isEqualTo("failed");
    assertThat(batch.has("failed_at")).isTrue();
    assertThat(batch.path("errors").path("data").get(0).path("message").asString()).isNotEmpty();
    assertThat(batch.has("output_file_id")).isFalse();
  }

  @Test
  void unknownBatchIsNotFound() throws Exception {
    for (String path : List.of("/v1/batches/batch_x", "/v1/files/file-output-x/content")) {
      assertThat(get(path).statusCode()).as(path).isEqualTo(404);
    }
  }
}
