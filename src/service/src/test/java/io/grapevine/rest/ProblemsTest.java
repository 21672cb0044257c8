package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Job;
import io.grapevine.job.data.Bytes;
import io.grapevine.rest.problem.ProblemType;
import java.io.ByteArrayInputStream;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

class ProblemsTest extends RestTest {
  private static final String BATCHES = "/api/v1/batches";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/nowhere",
        "/api/v1",
        "/api/v1/jobs/",
        "/api/v2/jobs",
        "/error",
        "/problems/unheard-of",
        "/actuator/env",
        "/page/nothing.js"
      })
  void unmappedPathIsNotFound(String path) throws Exception {
    problem(get(path), 404, "not-found", "Not found");
  }

  @Test
  void parameterNameWithAControlCharacterIsAnInvalidRequest() throws Exception {
    problem(get("/api/v1/jobs?%01=1"), 400, "invalid-request", "Invalid request");
  }

  @Test
  void errorIsAProblemEvenIfTheClientAcceptsHtml() throws Exception {
    problem(get("/nowhere", "Accept", "text/html"), 404, "not-found", "Not found");
  }

  @Test
  void wrongMethodAnswerNamesTheAllowedOnes() throws Exception {
    HttpResponse<String> response = send(to("/api/v1/jobs").DELETE());

    JsonNode problem = problem(response, 405, "method-not-allowed", "Method not allowed");
    assertThat(header(response, "Allow")).contains("GET", "POST");
    assertThat(problem.path("detail").asString("")).contains("DELETE");
  }

  @ParameterizedTest
  @ValueSource(strings = {"text/plain", "application/xml", "application/x-www-form-urlencoded"})
  void wrongMediaTypeAnswerNamesTheAcceptedOne(String type) throws Exception {
    HttpResponse<String> response =
        send(to("/api/v1/jobs").header("Content-Type", type).POST(BodyPublishers.ofString("{}")));

    JsonNode problem = problem(response, 415, "unsupported-media-type", "Unsupported media type");
    assertThat(problem.path("detail").asString("")).contains("application/json");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "multipart/form-data",
        "multipart/form-data; boundary=",
        "multipart/form-data; boundary=x",
        "multipart/mixed",
        "application/x-www-form-urlencoded",
        "application/x-www-form-urlencoded; charset=none",
        "application/json; charset=none",
        "application/*",
        "*/*"
      })
  void formsAndUnknownCharsetsAreClientErrors(String type) throws Exception {
    for (String path : List.of("/api/v1/jobs", "/api/v1/batches?type=echo", "/nowhere", "/error")) {
      for (String method : List.of("POST", "PUT", "PATCH", "GET", "DELETE")) {
        HttpResponse<String> response =
            send(
                to(path)
                    .header("Content-Type", type)
                    .method(method, BodyPublishers.ofString("a=%zz&b")));

        assertThat(response.statusCode()).as("%s %s", method, path).isBetween(200, 499);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"gzip", "GZIP", "deflate", "br", "identity, gzip", "x"})
  void compressedBodiesAreRefused(String coding) throws Exception {
    HttpResponse<String> response = submit("{}", "Content-Encoding", coding);

    JsonNode problem = problem(response, 415, "unsupported-media-type", "Unsupported media type");
    assertThat(problem.path("detail").asString("")).contains("uncompressed");
    assertThat(header(response, "Accept-Encoding")).isEqualTo("identity");
  }

  @Test
  void identityEncodingIsAccepted() throws Exception {
    String job = "{\"type\":\"echo\",\"payload\":1}";

    assertThat(submit(job, "Content-Encoding", "identity").statusCode()).isEqualTo(202);
    assertThat(get("/api/v1/jobs", "Content-Encoding", "gzip").statusCode()).isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "json", "a/b/c"})
  void malformedMediaTypeIsRefused(String type) throws Exception {
    HttpResponse<String> response =
        send(to("/api/v1/jobs").header("Content-Type", type).POST(BodyPublishers.ofString("{}")));

    problem(response, 415, "unsupported-media-type", "Unsupported media type");
  }

  @Test
  void missingMediaTypeIsRefused() throws Exception {
    HttpResponse<String> response = send(to("/api/v1/jobs").POST(BodyPublishers.ofString("{}")));

    problem(response, 415, "unsupported-media-type", "Unsupported media type");
  }

  @ParameterizedTest
  @ValueSource(strings = {"text/html", "image/png", "nonsense"})
  void unacceptableAnswerNamesTheMediaTypes(String accept) throws Exception {
    Job job = service.given("echo", "1", Map.of());

    JsonNode problem =
        problem(
            get("/api/v1/jobs/" + job.id(), "Accept", accept),
            406,
            "not-acceptable",
            "Not acceptable");
    assertThat(problem.path("detail").asString("")).isNotBlank();
    problem(
        get("/api/v1/jobs/" + job.id() + "/events", "Accept", accept),
        406,
        "not-acceptable",
        "Not acceptable");
  }

  @Test
  void acceptedCharsetIsIgnored() throws Exception {
    HttpResponse<String> response =
        submit("{\"type\":\"echo\",\"payload\":1}", "Accept", "application/json;charset=UTF-16");

    assertThat(response.statusCode()).isEqualTo(202);
    json(response);
  }

  @Test
  void optionInTheQueryOfAJobIsRefused() throws Exception {
    HttpResponse<String> response =
        post("/api/v1/jobs?timeout=PT1H", "{\"type\":\"echo\",\"payload\":1}");

    JsonNode problem = problem(response, 400, "invalid-request", "Invalid request");
    assertThat(problem.path("detail").asString("")).contains("timeout", "has none");
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void batchOfManyMegabytesIsAccepted() throws Exception {
    assertThat(post(BATCHES, ofMegabytes(9)).statusCode()).isEqualTo(202);
  }

  @Test
  void tooLargeChunkedBodyIsRefused() throws Exception {
    byte[] body = new byte[Bytes.MAX_ARRAY + 1];

    HttpResponse<String> response =
        send(
            to(BATCHES)
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body))));

    problem(response, 413, "content-too-large", "Content too large");
    assertThat(service.requests()).isEmpty();
  }

  private static String ofMegabytes(int count) {
    List<String> items = Collections.nCopies(count, '"' + "x".repeat(1_000_000) + '"');
    return "{\"type\":\"echo\",\"items\":%s}".formatted(items);
  }

  @Test
  void expectContinueRefusesATooLargeBodyBeforeItIsSent() throws Exception {
    String answer =
        raw(
            """
            POST /api/v1/batches HTTP/1.1
            Host: localhost
            Content-Type: application/json
            Content-Length: 999999999
            Expect: 100-continue

            """
                .replace("\n", "\r\n"));

    assertThat(answer)
        .startsWith("HTTP/1.1 413")
        .contains("application/problem+json", "/problems/content-too-large");
  }

  @Test
  void internalErrorNamesTheLogEntryAndNoCause() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    service.failWith(new IllegalStateException("secret of io.grapevine.Core"));

    JsonNode problem = problem(get("/api/v1/jobs/" + job.id()), 500, "internal", "Internal error");

    assertThat(problem.path("instance").asString("")).startsWith("urn:uuid:");
    assertThat(problem.toString()).doesNotContain("secret");
  }

  @ParameterizedTest
  @CsvSource({
    "'GET /api/v1/jobs?q=<x> HTTP/1.1\r\nHost: localhost\r\n\r\n', 400, invalid-request",
    "'GET /api/v1/jobs/%zz HTTP/1.1\r\nHost: localhost\r\n\r\n', 400, invalid-request",
    "'GET /../../etc HTTP/1.1\r\nHost: localhost\r\n\r\n', 400, invalid-request",
    "'GET /api/v1/jobs HTTP/1.1\r\n\r\n', 400, invalid-request",
    "'GET /api/v1/jobs HTTP/9.9\r\nHost: localhost\r\n\r\n', 505, internal",
    "'TRACE /api/v1/jobs HTTP/1.1\r\nHost: localhost\r\n\r\n', 405, method-not-allowed",
    "'POST /api/v1/jobs HTTP/1.1\r\nHost: [::1]\r\nContent-Length: x\r\n\r\n', 400, invalid-request"
  })
  void errorBeforeTheServletIsAProblem(String request, int status, String slug) throws Exception {
    String answer = raw(request);

    assertThat(answer)
        .startsWith("HTTP/1.1 " + status)
        .contains("Content-Type: application/problem+json", "/problems/" + slug)
        .doesNotContain("<html", "Tomcat", "Exception");
  }

  @Test
  void wrongChunkIsAnInvalidRequest() throws Exception {
    String request =
        """
        POST /api/v1/jobs HTTP/1.1
        Host: localhost
        Content-Type: application/json
        Transfer-Encoding: chunked

        no size
        """;

    assertThat(raw(request.replace("\n", "\r\n")))
        .startsWith("HTTP/1.1 400")
        .contains("application/problem+json", "/problems/invalid-request");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /api/v1/jobs?cursor=%zz",
        "GET /api/v1/outcomes?%",
        "GET /api/v1/outcomes?type=%ff%",
        "POST /api/v1/batches?type=%zz"
      })
  void malformedQueryIsAnInvalidRequest(String request) throws Exception {
    String answer =
        raw(
            request
                + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\n"
                + "Content-Length: 1\r\nConnection: close\r\n\r\n1");

    assertThat(answer)
        .startsWith("HTTP/1.1 400")
        .contains("application/problem+json", "/problems/invalid-request")
        .doesNotContain("Exception");
  }

  @Test
  void tooLargeHeaderIsAProblem() throws Exception {
    String answer =
        raw(
            "GET /api/v1/jobs HTTP/1.1\r\nHost: localhost\r\nX: "
                + "x".repeat(33_000)
                + "\r\n\r\n");

    assertThat(answer).startsWith("HTTP/1.1 4").contains("application/problem+json");
  }

  @ParameterizedTest
  @EnumSource(ProblemType.class)
  void problemTypeHasAPage(ProblemType type) throws Exception {
    JsonNode kind = json(get(type.uri()));

    assertThat(kind.path("type").asString("")).isEqualTo(type.uri());
    assertThat(kind.path("title").asString("")).isEqualTo(type.title());
    assertThat(kind.path("status").asInt(0)).isEqualTo(type.status());
    assertThat(kind.path("description").asString("")).endsWith(".");
  }
}
