package io.grapevine.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grapevine.testing.Deployment;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Raw payloads, logs, chains and sick endpoints, with work types that only the worker has. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(180)
class RemoteWorkIT {
  private static final String ADA = "ada-0123456789abcdefghjkmnpqrs";
  private static final String BEN = "ben-0123456789abcdefghjkmnpqrs";
  private static final String READER = "rita-0123456789abcdefghjkmnpqrs";

  @TempDir private static Path data;
  private final Queue<String> calls = new ConcurrentLinkedQueue<>();
  private final CountDownLatch crash = new CountDownLatch(3);
  private HttpServer endpoint;
  private Deployment peers;

  @BeforeAll
  void start() throws IOException {
    endpoint =
        HttpServer.create(
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0, "/", this::answer);
    endpoint.setExecutor(Thread::startVirtualThread);
    endpoint.start();
    String url = "http://127.0.0.1:" + endpoint.getAddress().getPort();
    peers = new Deployment(data);
    start(
        "server",
        "roles=requester",
        "access.keys.ada.key=" + ADA,
        "access.keys.ada.right=submit",
        "access.keys.ben.key=" + BEN,
        "access.keys.ben.right=submit",
        "access.keys.rita.key=" + READER,
        "access.keys.rita.right=read");
    start(
        "home",
        "roles=worker",
        "process.commands.shell.arguments=sh",
        "http.endpoints.mirror.url=" + url,
        "http.endpoints.mirror.concurrency=3",
        "http.endpoints.number.url=" + url,
        "http.endpoints.number.description=Counts.",
        "http.endpoints.number.payload-schema={\"type\":\"number\"}");
  }

  private void start(String name, String... settings) {
    peers.start(name, "memory", Arrays.stream(settings).map(it -> "--grapevine." + it).toList());
  }

  @AfterAll
  void stop() {
    peers.close();
    endpoint.stop(0);
  }

  /** Returns the payload, except for poison. The first three jobs of a crowd are lost together. */
  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      String text = new String(body, UTF_8);
      calls.add(text);
      if (text.startsWith("crowd") && crash.getCount() > 0) {
        crash.countDown();
        crash.await();
      } else if (!text.endsWith("poison")) {
        exchange
            .getResponseHeaders()
            .set("Content-Type", exchange.getRequestHeaders().getFirst("Content-Type"));
        exchange.sendResponseHeaders(200, 0);
        exchange.getResponseBody().write(body);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "application/x-www-form-urlencoded, 1,",
    "'multipart/mixed; boundary=\"a b\"', 1,",
    "text/plain, 1,",
    "application/pdf, 0,",
    "application/pdf, 20000,",
    "application/x-ndjson, 1, application/jsonl"
  })
  void rawPayloadReachesTheEndpointUnparsed(String type, int copies, @Nullable String relabelled) {
    String body = "maxAttempts=x&a=%zz\n".repeat(copies);

    String job = pathOf(post("queues/mirror/jobs?label=a=b", ADA, type, body));

    assertThat(result(job)).isEqualTo(body);
    assertThat(end(job).at("/result/mediaType").asString())
        .isEqualTo(Objects.requireNonNullElse(relabelled, type));
    assertThat(end(job).at("/labels/a").asString()).isEqualTo("b");
  }

  @ParameterizedTest
  @CsvSource({
    "mirror/jobs, application/json, ''",
    "mirror/jobs, application/json, 1 2",
    "mirror/jobs?maxAttempts=x, text/plain, 1",
    "mirror/jobs?delivery=TWICE, text/plain, 1",
    "mirror/jobs?type=shell, text/plain, 1",
    "No_Type/jobs, text/plain, 1",
    "web-scrape/jobs, application/json, {}",
    "web-scrape/jobs, text/plain, '{\"url\":\"https://a.example\"}'"
  })
  void rawJobWithAWrongPayloadOrOptionIsRefused(String path, String type, String body) {
    assertThat(post("queues/" + path, ADA, type, body).statusCode()).isEqualTo(400);
  }

  @Test
  void rawJobNeedsTheRightToSubmit() {
    assertThat(post("queues/mirror/jobs", READER, "text/plain", "").statusCode()).isEqualTo(403);
  }

  @Test
  void rawPayloadHidesItsSecrets() {
    String job =
        pathOf(
            post(
                "queues/web-scrape/jobs?delay=1h",
                ADA,
                "application/json",
                "{\"url\":\"https://a.example\",\"headers\":{\"Cookie\":\"secret\"}}"));

    assertThat(read(job + "/payload")).contains("***").doesNotContain("secret");
  }

  @Test
  void typeOfAWorkerIsListedButOnlyTheWorkerChecksItsSchema() {
    await()
        .atMost(Deployment.PATIENCE)
        .untilAsserted(
            () ->
                assertThat(peers.get("server", "work-types", ADA).toString())
                    .contains("Counts.", "\"payloadSchema\":{\"type\":\"number\"}"));

    assertThat(end(submit("number", "", "one")).at("/failure/code").asString())
        .isEqualTo("INPUT_REJECTED");
  }

  @Test
  void logIsFollowedOnlyByThoseWhoMayReadThePayload() throws IOException {
    Path gate = data.resolve("gate-of-log");
    String job =
        submit(
            "shell",
            "",
            "echo één >&2; until [ -e '%s' ]; do sleep 0.1; done; echo two >&2".formatted(gate));

    try (var log = peers.lines(peers.to("server", job + "/log?follow=true", ADA))) {
      Iterator<String> lines = log.iterator();
      assertThat(lines.next()).isEqualTo("één");
      Files.createFile(gate);
      assertThat(lines).toIterable().containsExactly("two");
    }
    assertThat(peers.send(peers.to("server", job + "/log", BEN)).statusCode())
        .isBetween(401, 404)
        .isEqualTo(peers.send(peers.to("server", job + "/payload", BEN)).statusCode());
  }

  @Test
  void failedJobBeginsWithItsErrorAndHasALogForEachAttempt() {
    String job = submit("shell", "maxAttempts=2", "printf \"try $GRAPEVINE_ATTEMPT\" >&2; exit 3");

    assertThat(end(job).at("/failure/detail").asString()).startsWith("try 2 (exit code 3)\n");
    assertThat(read(job + "/log")).isEqualTo("try 1\n--- attempt 2 ---\ntry 2");
    assertThat(read(job + "/log?attempt=2&follow=true")).isEqualTo("try 2");
    assertThat(read(job + "/log?attempt=3")).isEmpty();
    assertThat(peers.send(peers.to("server", job + "/log?attempt=0", ADA)).statusCode())
        .isEqualTo(400);
  }

  @Test
  void chainsOfABulkShareTheLargeResultOfAFinishedJob() {
    String source = submit("shell", "", "seq 50000");
    String result = result(source);

    JsonNode bulk =
        peers.post(
            "server",
            "jobs/bulk",
            ADA,
            "{\"jobs\":[%1$s,%1$s]}".formatted(chained("mirror", source)));

    assertThat(bulk.path("items"))
        .hasSize(2)
        .allMatch(it -> result("jobs/" + it.path("id").asString()).equals(result));
  }

  @Test
  void retriedChainUsesTheResultOfTheRetryAndThenKeepsIt() throws IOException {
    Path script = data.resolve("script");
    Path text = data.resolve("text");
    String first = submit("shell", "maxAttempts=1", "cat " + script);
    String second = pathOf(post("jobs", ADA, "application/json", chained("shell", first)));
    assertThat(end(second).path("status").asString()).isEqualTo("CANCELLED");
    assertThat(post(second + "/retry", ADA, "application/json", "").statusCode()).isEqualTo(409);

    Files.writeString(script, "cat " + text);
    String mended = retry(first);
    assertThat("jobs/" + end(retry(second)).path("payloadFrom").asString()).isEqualTo(mended);
    Files.writeString(text, "done");

    assertThat(result(retry(retry(second)))).isEqualTo("done");
  }

  @Test
  void chainIsRefusedForAForeignJobAnInspectedTypeOrBesideAPayload() {
    String source = submit("mirror", "", "mine");
    String job = chained("mirror", source);

    assertThat(
            List.of(
                post("jobs", BEN, "application/json", job),
                post("jobs", ADA, "application/json", chained("web-scrape", source)),
                post("jobs", ADA, "application/json", job.replace("}", ",\"payload\":1}")),
                post(
                    "jobs",
                    ADA,
                    "application/json",
                    job.replace("}", ",\"payload\":\"%s\"}".formatted("x".repeat(300_000))))))
        .allSatisfy(
            answer -> {
              assertThat(answer.statusCode()).isEqualTo(400);
              assertThat(answer.body()).contains("payloadFrom");
            });
  }

  @Test
  void poisonJobFailsAndItsNeighboursSucceed() {
    String poison = submit("mirror", "maxAttempts=2", "crowd poison");
    List<String> neighbours =
        List.of(
            submit("mirror", "maxAttempts=2", "crowd"), submit("mirror", "maxAttempts=2", "crowd"));

    assertThat(end(poison).at("/failure/code").asString()).isEqualTo("ATTEMPTS_EXHAUSTED");
    assertThat(neighbours).map(this::result).containsOnly("crowd");
    assertThat(result(submit("mirror", "", "healed"))).isEqualTo("healed");
  }

  @Test
  void lostJobThatRunsAtMostOnceIsPossiblyStarted() {
    JsonNode failure = end(submit("mirror", "delivery=AT_MOST_ONCE", "poison")).path("failure");

    assertThat(failure.path("code").asString()).isEqualTo("POSSIBLY_STARTED");
    assertThat(failure.path("retryable").asBoolean()).isFalse();
    assertThat(result(submit("mirror", "", "healed"))).isEqualTo("healed");
    assertThat(calls).containsOnlyOnce("poison");
  }

  private static String chained(String type, String source) {
    return "{\"type\":\"%s\",\"maxAttempts\":1,\"payloadFrom\":\"%s\"}"
        .formatted(type, source.substring("jobs/".length()));
  }

  private String submit(String type, String query, String payload) {
    return pathOf(post("queues/" + type + "/jobs?" + query, ADA, "text/plain", payload));
  }

  private String retry(String job) {
    return pathOf(post(job + "/retry", ADA, "application/json", ""));
  }

  private HttpResponse<String> post(String path, String key, String mediaType, String body) {
    return peers.send(
        peers
            .to("server", path, key)
            .header("Content-Type", mediaType)
            .POST(BodyPublishers.ofString(body)));
  }

  private static String pathOf(HttpResponse<String> answer) {
    assertThat(answer.statusCode()).as(answer.body()).isIn(200, 202);
    return "jobs/" + JsonMapper.shared().readTree(answer.body()).path("id").asString();
  }

  private JsonNode end(String job) {
    return await()
        .atMost(Deployment.PATIENCE)
        .until(() -> peers.get("server", job, ADA), it -> it.hasNonNull("finishedAt"));
  }

  private String result(String job) {
    end(job);
    return read(job + "/result");
  }

  private String read(String path) {
    return peers.send(peers.to("server", path, ADA)).body();
  }
}
