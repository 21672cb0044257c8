package io.grapevine.llm.api;

import static io.grapevine.rest.jobs.LiveJobsTest.failure;
import static io.grapevine.rest.jobs.LiveJobsTest.output;
import static io.grapevine.rest.jobs.LiveJobsTest.success;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.WorkTypeDescription;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Delivery;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.llm.worker.Model;
import io.grapevine.rest.RestTest;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.JobStories;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
import tools.jackson.databind.JsonNode;

/** OpenAI's and Ollama's calls, at a peer that knows two machines with models. */
@Import(ModelsSlice.class)
@Tag("slow")
class LanguageModelsTest extends RestTest {
  private static final String CHAT = "/v1/chat/completions";
  private static final String DIGEST = "0123456789abcdef".repeat(4);

  @Autowired private ModelDirectory models;

  @BeforeEach
  void knowMachines() {
    know(1, new Model("llama3:latest", 0, "", false), new Model("org/tiny:1b", 5, "", false));
    know(2, new Model("llama3:latest", 7, DIGEST, false));
  }

  private void know(int machine, Model... models) {
    service.names().heard(Peers.numbered(machine), "machine-" + machine, null);
    service.know(
        new KnownPeer(
            JobSamples.announcement(
                Peers.numbered(machine),
                "",
                new TreeSet<>(),
                null,
                "1.0",
                Stream.of(models).map(Model::toSubtype).toList(),
                Attributes.NONE),
            JobStories.NOW,
            false));
  }

  @Test
  void chatBecomesLiveJobForMachineWithModel() throws Exception {
    service.happensLive(List.of(output("text/event-stream", "data: [DONE]\n\n"), success()));
    String body =
        " {\"messages\":[{\"content\":\"ä\",\"role\":\"user\"}], \"model\":\"llama3\"} \n";

    HttpResponse<String> response = post(CHAT, body, "Authorization", "Bearer any-key");

    assertThat(response.body()).isEqualTo("data: [DONE]\n\n");
    assertThat(header(response, "Grapevine-Worker")).isEqualTo("machine-1");
    assertThat(header(response, "Grapevine-Peer")).isEqualTo("me");
    JobRequest job = service.requests().getFirst();
    assertThat(job.options().delivery()).isEqualTo(Delivery.LIVE);
    assertThat(job.options().timeout()).isEqualTo(Duration.ofHours(1));
    assertThat(job.options().requirements().hard())
        .containsExactly(new Requirement("model", Comparison.EQUALS, "llama3"));
    String payload = new String(job.payload().bytes().array(), UTF_8);
    assertThat(payload).endsWith(",\"body\":" + body.strip() + "}");
    JsonNode line = JSON.readTree(payload);
    assertThat(line.path("url").asString()).isEqualTo(CHAT);
    assertThat(job.options().requirements().soft())
        .containsExactly(
            new Requirement(
                "conversation", Comparison.EQUALS, line.path("conversation").asString()));
  }

  @Test
  void conversationIsKnownByItsModelAndOpening() throws Exception {
    String system = "{\"role\":\"system\",\"content\":\"Be brief.\"}";
    String user = "{\"role\":\"user\",\"content\":[{\"type\":\"text\",\"text\":\"Hi\"}]}";
    String more = "{\"role\":\"assistant\",\"content\":\"Hello\"},{\"role\":\"user\"}";

    String first = conversation("llama3", system + "," + user);

    assertThat(first).hasSize(64);
    assertThat(conversation("llama3", system + "," + user + "," + more)).isEqualTo(first);
    assertThat(conversation("llama3", user)).isNotEqualTo(first);
    assertThat(conversation("org/tiny:1b", system + "," + user)).isNotEqualTo(first);
    assertThat(conversation("llama3", system)).isEmpty();
    assertThat(conversation("llama3", "\"Hi\", 1, [{\"role\":\"user\"}]")).isEmpty();
  }

  private String conversation(String model, String messages) throws Exception {
    service.happensLive(List.of(success()));
    String body = "{\"model\":\"%s\",\"messages\":[%s],\"stream\":true}".formatted(model, messages);
    assertThat(post(CHAT, body).statusCode()).isEqualTo(200);
    JobRequest job = service.requests().getLast();
    return JSON.readTree(job.payload().bytes().array()).path("conversation").asString("");
  }

  @Test
  void callOfAnySizeStaysOffTheHeap() throws Exception {
    service.happensLive(List.of(success()));
    String messages =
        "[{\"content\":\"%s\",\"role\":\"user\"}]".formatted("x".repeat(Bytes.MAX_ARRAY));

    var response = post(CHAT, "{\"messages\":" + messages + ",\"model\":\"llama3\"}");

    assertThat(response.statusCode()).isEqualTo(200);
    Bytes payload = service.requests().getFirst().payload().bytes();
    assertThat(payload.heapSize()).isZero();
    assertThat(payload.slice(0, 99).text()).contains("conversation");
    assertThat(payload.slice(Bytes.MAX_ARRAY, payload.size()).text()).endsWith("\"llama3\"}}");
  }

  /** As curl sends it without a header. */
  @Test
  void bodyMayBeDeclaredAsForm() throws Exception {
    service.happensLive(List.of(output("application/x-ndjson", "{}\n"), success()));
    String body = "{\"model\":\"llama3\",\"prompt\":\"a=b&c=+%20\"}";

    HttpResponse<String> response =
        send(
            to("/api/generate?x=1")
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(BodyPublishers.ofString(body)));

    assertThat(response.body()).isEqualTo("{}\n");
    assertThat(new String(service.requests().getFirst().payload().bytes().array(), UTF_8))
        .isEqualTo("{\"url\":\"/api/generate\",\"body\":" + body + "}");
    assertThat(service.requests().getFirst().options().requirements().soft()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "[]",
        "{",
        "{\"model\":\"llama3\"} {}",
        "{\"model\":\"llama3\"}}",
        "{}",
        "{\"model\":7}",
        "{\"model\":[{}]}",
        "{\"name\":{\"model\":\"llama3\"}}",
        "{\"model\":\"two words\"}"
      })
  void wrongBodyIsRefused(String body) throws Exception {
    assertThat(openAiError(post(CHAT, body), 400).path("type").asString())
        .isEqualTo("invalid_request_error");
    assertThat(ollamaError(post("/api/chat", body), 400)).isNotBlank();
    assertThat(service.requests()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\uFEFF{\"model\":\"llama3\"}",
        "{\"name\":[{}],\"messages\":{\"a\":[]},\"input\":7,\"model\":\"llama3\"}"
      })
  void unusualBodyIsPassedOn(String body) throws Exception {
    service.happensLive(List.of(success()));

    assertThat(post(CHAT, body).statusCode()).isEqualTo(200);

    JsonNode line = JSON.readTree(service.requests().getFirst().payload().bytes().array());
    assertThat(line.path("body")).isEqualTo(JSON.readTree(body.replace("\uFEFF", "")));
  }

  @Test
  void otherEncodingIsRefused() throws Exception {
    byte[] wide = "{\"model\":\"llama3\"}".getBytes(UTF_16BE);

    openAiError(send(to(CHAT).POST(BodyPublishers.ofByteArray(wide))), 400);
  }

  @ParameterizedTest
  @CsvSource({"REFUSED, ALL_REFUSED", "FAILED, ATTEMPTS_EXHAUSTED", ","})
  void unknownModelIsNotFound(@Nullable JobStatus status, @Nullable FailureCode code)
      throws Exception {
    if (status != null && code != null) {
      service.happensLive(List.of(failure(status, code)));
    }

    JsonNode error = openAiError(post(CHAT, "{\"model\":\"gpt\"}"), 404);

    assertThat(error.path("code").asString()).isEqualTo("model_not_found");
    assertThat(error.path("message").asString()).contains("'gpt'", "llama3:latest, org/tiny:1b");
    assertThat(service.closedLive()).hasSize(1);
  }

  @Test
  void modelThatGoesAwayDuringRequestIsNotFound() throws Exception {
    service.happensLive(
        List.of(
            job -> {
              JobStories.start(service, job);
              AttemptId attempt = new AttemptId(job.id(), 1);
              service.happens(
                  new JobEvent.AttemptEnded(
                      job.id(), JobStories.NOW, attempt, AttemptEnd.WORK_FAILED, "stopped", null));
              return null;
            }));

    openAiError(post(CHAT, "{\"model\":\"gpt\"}"), 404);
  }

  @Test
  void requestThatTheModelServerRejectsIsInvalid() throws Exception {
    service.happensLive(List.of(failure(JobStatus.FAILED, FailureCode.INPUT_REJECTED)));

    assertThat(ollamaError(post("/api/show", "{\"name\":\"llama3\",\"model\":\"\"}"), 400))
        .isEqualTo("the reason");
  }

  @Test
  void failureAfterOutputIsAnErrorInTheStream() throws Exception {
    service.happensLive(
        List.of(
            output("application/x-ndjson", "{}\n"),
            failure(JobStatus.FAILED, FailureCode.WORK_FAILED),
            output("text/event-stream", "data: {}\n\n"),
            failure(JobStatus.FAILED, FailureCode.WORK_FAILED)));

    assertThat(post("/api/chat", "{\"model\":\"llama3\"}").body())
        .isEqualTo("{}\n{\"error\":\"the reason\"}\n");
    assertThat(post(CHAT, "{\"model\":\"llama3\"}").body())
        .contains("data: {\"error\":{\"message\":\"the reason\",\"type\":\"server_error\"");
  }

  @Test
  void modelThatWasThereAWhileAgoIsWorthARetry() throws Exception {
    know(3, new Model("restarts", 0, "", false));
    get("/v1/models");
    service.reset();
    service.happensLive(List.of(failure(JobStatus.FAILED, FailureCode.ATTEMPTS_EXHAUSTED)));

    HttpResponse<String> response = post(CHAT, "{\"model\":\"restarts\"}");

    openAiError(response, 503);
    assertThat(header(response, "Retry-After")).isEqualTo("20");
    assertThat(header(response, "X-Should-Retry")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"/v1/messages, ': waiting', event: error", "/api/chat, ' ', '{\"error\"'"})
  void silentStreamGetsSignsOfLifeAndThenItsError(String path, String sign, String error)
      throws Exception {
    service.happensLive(List.of(_ -> null, failure(JobStatus.FAILED, FailureCode.WORK_FAILED)));

    HttpResponse<String> response = post(path, "{\"model\":\"llama3\",\"stream\":true}");

    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.body()).startsWith(sign).contains(error, "the reason");
  }

  @Test
  void failureOnEveryMachineIsNotWorthARetry() throws Exception {
    service.happensLive(
        List.of(_ -> null, failure(JobStatus.FAILED, FailureCode.ATTEMPTS_EXHAUSTED)));

    HttpResponse<String> response = post("/v1/messages?beta=true", "{\"model\":\"llama3\"}");

    assertThat(response.statusCode()).isEqualTo(502);
    assertThat(header(response, "X-Should-Retry")).isEqualTo("false");
    assertThat(json(response))
        .isEqualTo(
            JSON.readTree(
                """
                {"type": "error", "error": {"type": "api_error", "message": "the reason"}}
                """));
  }

  @Test
  void formBecomesJson() throws Exception {
    service.happensLive(List.of(success()));
    String part = "--b\r\nContent-Disposition: form-data; name=%s\r\n\r\n%s\r\n";
    String form =
        part.formatted("file; filename=a.wav", "RIFF")
            + part.formatted("model", "llama3")
            + part.formatted("\"x[]\"", "a").repeat(2)
            + "--b--\r\n";
    HttpRequest.Builder request =
        to("/v1/audio/transcriptions").header("Content-Type", "multipart/form-data; boundary=b");

    assertThat(send(request.POST(BodyPublishers.ofString(form))).statusCode()).isEqualTo(200);

    assertThat(JSON.readTree(service.requests().getFirst().payload().bytes().array()).path("body"))
        .isEqualTo(
            JSON.readTree(
                """
                {"file": {"name": "a.wav", "data": "UklGRg=="}, "model": "llama3", "x[]": ["a", "a"]}
                """));
    openAiError(send(request.POST(BodyPublishers.ofString(form.substring(0, 70)))), 400);
    openAiError(post("/v1/audio/transcriptions", "{}"), 400);
  }

  @Test
  void namesOfOneModelListAllItsMachines() throws Exception {
    know(3, new Model("Llama-3.gguf", 0, "", false), new Model("copy", 0, DIGEST, false));

    assertThat(models.all())
        .map(entry -> entry.model().name())
        .containsExactly("copy", "Llama-3.gguf", "org/tiny:1b");
    assertThat(models.find("llama3").orElseThrow().machines()).hasSize(3);
    assertThat(models.find("copy").orElseThrow().machines())
        .containsExactly("machine-2", "machine-3");
  }

  @Test
  void quotaIsAnErrorOfTheCalledApi() throws Exception {
    service.answerNext(new Submission.OverQuota("too fast", Duration.ofSeconds(3)));

    HttpResponse<String> response = post(CHAT, "{\"model\":\"llama3\"}");

    assertThat(openAiError(response, 429).path("type").asString()).isEqualTo("rate_limit_error");
    assertThat(header(response, "Retry-After")).isEqualTo("3");
  }

  @ParameterizedTest
  @CsvSource({
    "GET, /v1/nowhere, 404",
    "POST, /v1/images/generations, 404",
    "GET, /v1/chat/completions, 405",
    "GET, /v1/models/none, 404",
    "POST, /api/pull, 404",
    "DELETE, /api/delete, 404",
    "GET, /api/chat, 405"
  })
  void otherCallsHaveErrorsOfTheirApi(String method, String path, int status) throws Exception {
    HttpResponse<String> response = send(to(path).method(method, BodyPublishers.ofString("{}")));

    if (path.startsWith("/v1")) {
      openAiError(response, status);
    } else {
      ollamaError(response, status);
    }
  }

  @Test
  void openAiClientsSeeTheModelsOfAllMachines() throws Exception {
    JsonNode list = json(get("/v1/models"));

    assertThat(list.path("object").asString()).isEqualTo("list");
    assertThat(list.path("data")).hasSize(2);
    assertThat(list.at("/data/0").toString())
        .isEqualTo(
            "{\"id\":\"llama3:latest\",\"object\":\"model\",\"created\":1772366400,"
                + "\"owned_by\":\"machine-1, machine-2\"}");
    for (String name : List.of("org/tiny:1b", "org%2Ftiny:1b", "org%2ftiny%3A1b", "Org/Tiny:1B")) {
      assertThat(json(get("/v1/models/" + name))).isEqualTo(list.at("/data/1"));
    }
    know(2, new Model("untagged", 0, "", false));
    assertThat(json(get("/v1/models/untagged:latest")).path("id").asString()).isEqualTo("untagged");
  }

  @Test
  void ollamaClientsSeeTheModelsOfAllMachines() throws Exception {
    JsonNode models = json(get("/api/tags")).path("models");

    assertThat(models.path(0).path("name").asString()).isEqualTo("llama3:latest");
    assertThat(models.path(0).path("size").asLong()).isEqualTo(7);
    assertThat(models.path(0).path("digest").asString()).isEqualTo(DIGEST);
    assertThat(models.path(1).path("model").asString()).isEqualTo("org/tiny:1b");
    assertThat(json(get("/api/ps")).path("models")).isEmpty();
    know(3, new Model("llama3:latest", 7, DIGEST, true));
    JsonNode loaded = json(get("/api/ps")).path("models");
    assertThat(loaded).hasSize(1);
    assertThat(loaded.path(0).path("name").asString()).isEqualTo("llama3:latest");
    assertThat(loaded.path(0).path("digest").asString()).isEqualTo(DIGEST);
    assertThat(Instant.parse(loaded.path(0).path("expires_at").asString())).isAfter(JobStories.NOW);
    assertThat(json(get("/api/version")).path("version").asString()).isNotBlank();
  }

  @ParameterizedTest
  @CsvSource({"gone, a-chat-model", "llama3, llama3"})
  void exampleNamesAModelThatIsThere(String model, String suggested) {
    know(3, new Model("a-chat-model", 0, "", false), new Model("a-embed-model", 0, "", false));
    String example = "{\"url\":\"/v1/chat/completions\",\"body\":{\"model\":\"%s\"}}";
    WorkTypeDescription type =
        new WorkTypeDescription(new WorkType("inference"), "", "true", example.formatted(model));

    assertThat(models.customize(type).example()).isEqualTo(example.formatted(suggested));
  }

  @Test
  void ollamaClientsSeeThatTheServerRuns() throws Exception {
    assertThat(send(to("/").HEAD()).statusCode()).isEqualTo(200);
    assertThat(send(to("/").header("Accept", "application/json").HEAD()).statusCode())
        .isEqualTo(200);
    assertThat(get("/", "Accept", "text/html,*/*;q=0.8").body()).contains("<html");
  }

  private static JsonNode openAiError(HttpResponse<String> response, int status) {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(header(response, "Grapevine-Peer")).isEqualTo("me");
    JsonNode error = json(response).path("error");
    assertThat(error.propertyNames()).containsExactly("message", "type", "param", "code");
    return error;
  }

  private static String ollamaError(HttpResponse<String> response, int status) {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(header(response, "Grapevine-Peer")).isEqualTo("me");
    assertThat(json(response).propertyNames()).containsExactly("error");
    return json(response).path("error").asString();
  }
}
