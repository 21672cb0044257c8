package io.grapevine.work.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.selection.Requirements;
import io.grapevine.testing.RawServer;
import io.grapevine.testing.Runners;
import io.grapevine.work.Runs;
import io.grapevine.work.TestContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.HandlerRunner;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HttpForwardHandlerTest {
  private static final WorkType TYPE = new WorkType("summarise");

  private HttpServer server;
  private BoundedHttpClient client;
  private final CountDownLatch end = new CountDownLatch(1);

  @BeforeEach
  void serve() throws Exception {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.start();
    client = new BoundedHttpClient(SSLContext.getDefault(), Duration.ofSeconds(5), 8);
  }

  @AfterEach
  void stop() {
    end.countDown();
    server.stop(0);
    client.close();
  }

  private URI url() {
    return URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/work?x=1");
  }

  private HttpForwardHandler handler(String url) {
    HttpEndpoint endpoint = endpoint(url, Map.of("X-Api-Key", "secret"));
    return new HttpForwardHandler(endpoint, client, new EndpointSlots(endpoint, client));
  }

  static HttpEndpoint endpoint(String url, Map<String, String> headers) {
    return new HttpEndpoint(TYPE, HttpUrl.parse(url), headers, "Shortens.", "true", true, "1", 2);
  }

  private void answer(int status, String type, byte[] body) {
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getRequestBody().readAllBytes();
            if (!type.isEmpty()) {
              exchange.getResponseHeaders().set("Content-Type", type);
            }
            exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
            exchange.getResponseBody().write(body);
          }
        });
  }

  @Test
  void eventStreamIsAResultLikeAnyOther() throws Exception {
    answer(200, "text/event-stream; charset=utf-8", "data: 1\n\n".getBytes(UTF_8));
    WorkResult result = handler(url().toString()).run(TestContext.of("{}"));
    assertThat(result.content().bytes().text()).isEqualTo("data: 1\n\n");
  }

  private Failure failureOf(String url) {
    return catchThrowableOfType(
            WorkFailedException.class, () -> handler(url).run(TestContext.of("{\"a\": 1}")))
        .failure();
  }

  @Test
  void payloadIsPostedAndTheResponseIsTheResult() throws Exception {
    Map<String, List<String>> seen = new ConcurrentHashMap<>();
    server.createContext(
        "/work",
        exchange -> {
          try (exchange) {
            seen.putAll(exchange.getRequestHeaders());
            seen.put("line", List.of(exchange.getRequestMethod() + " " + exchange.getRequestURI()));
            byte[] body = exchange.getRequestBody().readAllBytes();
            exchange.getResponseHeaders().set("Content-Type", "image/png; x=y");
            exchange.sendResponseHeaders(201, body.length);
            exchange.getResponseBody().write(body);
          }
        });
    Content result = handler(url().toString()).run(TestContext.of("{\"a\":  1}")).content();
    assertThat(result)
        .isEqualTo(Content.of("image/png; x=y", "{\"a\":  1}".getBytes(StandardCharsets.UTF_8)));
    assertThat(seen.get("line")).containsExactly("POST /work?x=1");
    assertThat(seen.get("Content-type")).containsExactly("application/json");
    assertThat(seen.get("Grapevine-job")).containsExactly("018bcfe5-6800-7001-8000-000000000002");
    assertThat(seen.get("Grapevine-attempt")).containsExactly("3");
    assertThat(seen.get("X-api-key")).containsExactly("secret");
    assertThat(seen.get("Grapevine-time-left"))
        .singleElement()
        .satisfies(left -> assertThat(Long.parseLong(left)).isBetween(10_001L, 60_000L));
  }

  @Test
  void responseWithoutAMediaTypeIsBinary() throws Exception {
    answer(204, "", new byte[0]);
    Content result = handler(url().toString()).run(TestContext.of("1")).content();
    assertThat(result).isEqualTo(Content.of("application/octet-stream", new byte[0]));
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 409, 413, 422, 451})
  void clientErrorStatusIsBadInput(int status) {
    answer(status, "application/json", "{\"why\":\"so\"}".getBytes(StandardCharsets.UTF_8));
    assertThat(failureOf(url().toString()))
        .isEqualTo(Failure.permanent(FailureCode.INPUT_REJECTED, "{\"why\":\"so\"}"));
  }

  @ParameterizedTest
  @ValueSource(ints = {302, 401, 403, 404, 405, 407, 408, 410, 425, 500, 502, 503, 504})
  void otherStatusIsRetryable(int status) {
    answer(status, "text/html", new byte[] {'x'});
    Failure failure = failureOf(url().toString());
    assertThat(failure.retryable()).isTrue();
    assertThat(failure.code()).isEqualTo(FailureCode.WORK_FAILED);
    assertThat(failure.detail()).startsWith("the endpoint of summarise answered " + status);
  }

  @ParameterizedTest
  @CsvSource({
    "started, false, DEFERRED, true",
    "retry, false, WORK_FAILED, false",
    "retry, true, WORK_FAILED, true",
    "mismatch, false, WORK_FAILED, true"
  })
  void flagsInAnErrorResponseDetermineTheFailureCodeAndRetryability(
      String member, boolean value, FailureCode code, boolean retryable) {
    answer(
        500, Content.JSON, "{\"error\":\"no\",\"%s\":%s}".formatted(member, value).getBytes(UTF_8));

    assertThat(failureOf(url().toString())).isEqualTo(new Failure(code, "no", retryable));
  }

  @Test
  void mismatchFailureNamesTheSchemaThatTheWorkerAdvertises() {
    answer(422, Content.JSON, "{\"error\":\"no\",\"mismatch\":true}".getBytes(UTF_8));
    HttpForwardHandler handler = handler(url().toString());
    String schema =
        await()
            .until(
                () ->
                    handler
                        .readiness(Requirements.NONE)
                        .attributes()
                        .find(Failure.SCHEMA_ATTRIBUTE),
                Optional::isPresent)
            .orElseThrow();

    assertThat(failureOf(url().toString())).isEqualTo(Failure.mismatch(schema, "no"));
  }

  @Test
  void failureShowsTheFirstAndLastLinesOfTheResponse() {
    String error = "Traceback\n" + "  in train\n".repeat(600) + "CUDA out of memory";
    answer(400, "text/plain", error.getBytes(StandardCharsets.UTF_8));
    assertThat(failureOf(url().toString()).detail())
        .hasSize(Failure.MAX_DETAIL_LENGTH)
        .startsWith("Traceback\n  in train\n")
        .endsWith("  in train\nCUDA out of memory");
  }

  @Test
  void largeResponseGoesToTheOutput() throws Exception {
    byte[] large = new byte[3 * Bytes.MAX_PIECE];
    Arrays.fill(large, (byte) 'x');
    answer(200, "text/plain", large);
    TestContext job = TestContext.of("1");
    Content result = handler(url().toString()).run(job).content();

    assertThat(result.bytes().heapSize()).isZero();
    assertThat(result.bytes().array()).isEqualTo(large);
  }

  @Test
  void refusedConnectionSpendsNoAttempt() throws Exception {
    int port;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      port = socket.getLocalPort();
    }
    Failure failure = failureOf("http://127.0.0.1:" + port + "/");
    assertThat(failure.retryable()).isTrue();
    assertThat(failure.code()).isEqualTo(FailureCode.DEFERRED);
    assertThat(failure.detail()).endsWith("accepts no connections").doesNotContain("127.0.0.1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "nonsense\r\n\r\n", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nabc"})
  void brokenResponseIsRetryable(String answer) throws Exception {
    try (RawServer raw =
        new RawServer((line, out) -> out.write(answer.getBytes(StandardCharsets.UTF_8)))) {
      assertThat(failureOf(raw.url("/")).retryable()).isTrue();
    }
  }

  @Test
  void slowResponseEndsAtTheDeadline() throws Exception {
    try (RawServer raw =
        new RawServer(
            (line, out) -> {
              out.write("HTTP/1.1 200 OK\r\n\r\n".getBytes(StandardCharsets.UTF_8));
              RawServer.drip(out, end);
            })) {
      TestContext hurried = new TestContext(Runs.json("1"), Duration.ofMillis(300));
      assertThatThrownBy(() -> handler(raw.url("/")).run(hurried))
          .isInstanceOf(WorkFailedException.class)
          .hasMessageContaining("within the job's time limit");
      assertThat(raw.disconnected().await(10, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void interruptClosesTheConnection() throws Exception {
    CountDownLatch asked = new CountDownLatch(1);
    try (RawServer raw =
        new RawServer(
            (line, out) -> {
              asked.countDown();
              out.write("HTTP/1.1 200 OK\r\nX: ".getBytes(StandardCharsets.UTF_8));
              RawServer.drip(out, end);
            })) {
      HttpForwardHandler handler = handler(raw.url("/"));
      Runs heard = new Runs();
      try (HandlerRunner runner =
          Runners.of(new HandlerCatalog(List.of(handler)), Map.of(TYPE, 1))) {
        runner.start(
            new StartRun(
                Runs.assignment(1),
                TYPE,
                Runs.json("1"),
                Duration.ofMinutes(1),
                null,
                1,
                Map.of(),
                List.of(),
                false),
            heard);
        asked.await();
        runner.stop(Runs.assignment(1));
        assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.CANCELLED);
        assertThat(runner.stuckThreads()).isZero();
      }
      assertThat(raw.disconnected().await(10, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void mediaTypeCannotInjectHeaders() throws Exception {
    try (RawServer raw =
        new RawServer((line, out) -> out.write(RawServer.response("200 OK", new byte[] {'1'})))) {
      Content evil =
          Content.of("application/json;\r\nX-Evil: 1", "1".getBytes(StandardCharsets.UTF_8));
      handler(raw.url("/")).run(new TestContext(evil, Duration.ofSeconds(10)));
      assertThat(raw.requests().getFirst())
          .doesNotContain("X-Evil")
          .contains("Content-Type: application/json\n");
    }
  }

  @ParameterizedTest
  @CsvSource({"X Y,1", "X,a\u00e9", "Host,h", "content-length,5"})
  void invalidHeadersAreRefused(String name, String value) {
    assertThatThrownBy(() -> endpoint("http://h/", Map.of(name, value)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(name)
        .hasMessageNotContaining("a\u00e9");
  }

  @Test
  void textFormHidesTheHeaders() {
    assertThat(endpoint("http://h/?key=secret", Map.of("X", "secret")).toString())
        .doesNotContain("secret");
  }

  @Test
  void connectionIsClosedAfterEachRequest() throws Exception {
    try (ServerSocket endpoint = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      HttpForwardHandler handler = handler("http://127.0.0.1:" + endpoint.getLocalPort() + "/");
      FutureTask<WorkResult> run = new FutureTask<>(() -> handler.run(TestContext.of("1")));
      Thread.ofVirtual().start(run);
      endpoint.setSoTimeout(30_000);
      try (Socket connection = endpoint.accept()) {
        // The response allows further requests, and this side never closes the connection.
        String response = "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n1";
        connection.getOutputStream().write(response.getBytes(UTF_8));
        assertThat(run.get(30, TimeUnit.SECONDS).content().size()).isOne();

        connection.setSoTimeout(30_000);
        Throwable end = catchThrowable(() -> connection.getInputStream().readAllBytes());
        assertThat(end instanceof SocketTimeoutException).as("stays open").isFalse();
      }
    }
  }

  @Test
  void errorTraceAndLogOfAResponseAreKeptApart() {
    String trace = "top" + "x".repeat(20_000) + "bottom";
    answer(
        500,
        "application/json",
        "{\"error\":\"no paper\",\"trace\":\"%s\",\"log\":\"page 1\"}"
            .formatted(trace)
            .getBytes(UTF_8));
    TestContext job = TestContext.of("1");

    Failure failure =
        catchThrowableOfType(WorkFailedException.class, () -> handler(url().toString()).run(job))
            .failure();

    assertThat(failure.detail()).isEqualTo("no paper");
    assertThat(failure.stackTrace())
        .startsWith("top")
        .endsWith("bottom")
        .hasSizeLessThanOrEqualTo(Failure.MAX_STACK_TRACE_LENGTH);
    assertThat(job.logged()).hasToString("page 1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"[]", "null", "{", "{\"error\":{},\"trace\":1,\"log\":[]}"})
  void errorOfAnotherShapeIsShownAsItCame(String body) {
    answer(500, "application/json", body.getBytes(UTF_8));

    assertThat(failureOf(url().toString()).detail()).isEqualTo(body);
  }
}
