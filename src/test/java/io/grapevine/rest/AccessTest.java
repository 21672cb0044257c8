package io.grapevine.rest;

import static io.grapevine.rest.jobs.LiveJobsTest.output;
import static io.grapevine.rest.jobs.LiveJobsTest.success;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.test.context.TestPropertySource;

/** A peer with configured keys. */
@TestPropertySource(
    properties = {
      "grapevine.access.open=false",
      "grapevine.access.keys.reader.key=" + AccessTest.READER,
      "grapevine.access.keys.client.key=" + AccessTest.CLIENT_KEY,
      "grapevine.access.keys.client.right=submit",
      "grapevine.access.keys.guest.key=" + AccessTest.GUEST,
      "grapevine.access.keys.guest.right=run",
      "grapevine.access.keys.guest.tokens-per-day=100",
      "grapevine.access.keys.runner.key=" + AccessTest.RUNNER,
      "grapevine.access.keys.runner.right=run",
      "grapevine.access.keys.operator.key=" + AccessTest.OPERATOR,
      "grapevine.access.keys.operator.right=admin"
    })
class AccessTest extends RestTest {
  static final String READER = "reader-0123456789";
  static final String CLIENT_KEY = "client-0123456789";
  static final String GUEST = "guest-0123456789";
  static final String RUNNER = "runner-0123456789";
  static final String OPERATOR = "operator-0123456789";

  private static final String ECHO = "{\"type\":\"echo\",\"payload\":1}";

  @Test
  void callWithoutKeyIsRefused() throws Exception {
    HttpResponse<String> answer = get("/api/v1/jobs");

    problem(answer, 401, "unauthenticated", "Key needed");
    assertThat(header(answer, "WWW-Authenticate")).isEqualTo("Bearer");
  }

  @ParameterizedTest
  @ValueSource(strings = {"reader-012345678", "reader-01234567890", "a.b.c", "x"})
  void wrongKeyIsRefused(String key) throws Exception {
    HttpResponse<String> answer = get("/api/v1/jobs", "Authorization", "Bearer " + key);

    assertThat(problem(answer, 401, "unauthenticated", "Key needed").path("detail").asString())
        .contains("data/access.key");
    assertThat(header(answer, "WWW-Authenticate")).isEqualTo("Bearer error=\"invalid_token\"");
  }

  @Test
  void missingRightIsNamed() throws Exception {
    HttpResponse<String> answer = submit(ECHO, "Authorization", "Bearer " + READER);

    assertThat(problem(answer, 403, "right-missing", "Right is missing").path("detail").asString())
        .contains("the right submit", "'reader'");
    assertThat(submit(ECHO, "Authorization", "Bearer " + CLIENT_KEY).statusCode()).isEqualTo(202);
    assertThat(service.requests().getFirst().client()).isEqualTo("client");
  }

  /**
   * The body is declared as a form, as curl does, and a form may have the key in other services.
   */
  @Test
  void languageModelsNeedAKeyToo() throws Exception {
    String form = "application/x-www-form-urlencoded";
    String body = "{\"model\":7,\"access_token\":1}";

    HttpResponse<String> refused = post("/v1/embeddings", body, "Authorization", "Bearer sk-1");
    HttpResponse<String> accepted =
        send(
            to("/v1/embeddings")
                .headers("Authorization", "Bearer " + CLIENT_KEY, "Content-Type", form)
                .POST(BodyPublishers.ofString(body)));

    assertThat(refused.statusCode()).isEqualTo(401);
    assertThat(header(refused, "Grapevine-Peer")).isEqualTo("me");
    assertThat(json(refused).at("/error/code").asString()).isEqualTo("unauthenticated");
    assertThat(json(accepted).at("/error/message").asString()).contains("member model");
  }

  @Test
  void keyUsesItsTokensAndSeesOnlyItsOwn() throws Exception {
    String usage = "{\"prompt_eval_count\":40,\"eval_count\":30}\n";
    service.happensLive(
        List.of(
            output("application/x-ndjson", usage),
            success(),
            output("application/x-ndjson", usage),
            success()));
    String chat = "{\"model\":\"m\"}";

    assertThat(post("/api/chat", chat, "X-Api-Key", GUEST).statusCode()).isEqualTo(200);
    assertThat(post("/api/chat", chat, "X-Api-Key", GUEST).statusCode()).isEqualTo(200);

    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(() -> assertThat(usageFor(GUEST)).contains("\"input\":80,\"output\":60"));
    HttpResponse<String> refused = post("/v1/messages", chat, "X-Api-Key", GUEST);
    assertThat(json(refused).at("/error/type").asString()).isEqualTo("rate_limit_error");
    assertThat(header(refused, "Retry-After")).isNotEmpty();
    assertThat(usageFor(OPERATOR)).contains("guest");
    assertThat(usageFor(RUNNER)).doesNotContain("guest");
    assertThat(get("/api/v1/usage", "X-Api-Key", OPERATOR).statusCode()).isEqualTo(401);
  }

  private String usageFor(String key) throws Exception {
    return get("/api/v1/usage?days=2", "Authorization", "Bearer " + key).body();
  }

  @ParameterizedTest
  @CsvSource({
    "jobs, inference",
    "jobs/live, inference",
    "batches, inference",
    "jobs, pull-model",
    "batches, pull-model"
  })
  void limitedKeyNeitherAsksModelsByJobsNorPullsThem(String path, String type) throws Exception {
    String body =
        "{\"type\":\"%s\",%s}"
            .formatted(type, path.equals("batches") ? "\"items\":[{}]" : "\"payload\":{}");

    problem(
        post("/api/v1/" + path, body, "Authorization", "Bearer " + GUEST),
        403,
        "right-missing",
        "Right is missing");
    assertThat(
            post(
                    "/api/v1/batches",
                    "{\"type\":\"%s\",\"items\":[{}]}".formatted(type),
                    "Authorization",
                    "Bearer " + OPERATOR)
                .statusCode())
        .isEqualTo(202);
  }

  @Test
  void probesShowStrangersOnlyTheStatus() throws Exception {
    assertThat(get("/actuator/health/readiness").body()).isEqualTo("{\"status\":\"UP\"}");
    assertThat(get("/actuator/health/liveness").body()).isEqualTo("{\"status\":\"UP\"}");
    assertThat(get("/actuator/health").statusCode()).isEqualTo(401);
    assertThat(get("/actuator/prometheus").statusCode()).isEqualTo(401);
    assertThat(get("/actuator/health", "Authorization", "Bearer " + READER).body())
        .contains("\"network\"");
  }

  @Test
  void sessionShowsTheNameAndTheRights() throws Exception {
    assertThat(get("/api/v1/session", "Authorization", "Bearer " + CLIENT_KEY).body())
        .contains("\"name\":\"client\"", "\"submit\"")
        .doesNotContain("admin");
  }

  @Test
  void keyCountsInTheHeaderOnly() throws Exception {
    assertThat(get("/api/v1/jobs", "Cookie", "grapevine-key=" + OPERATOR).statusCode())
        .isEqualTo(401);
    assertThat(get("/api/v1/jobs?access_token=" + OPERATOR).statusCode()).isEqualTo(401);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/",
        "/page/app.js",
        "/swagger-ui/index.html",
        "/swagger-ui/swagger-initializer.js",
        "/v3/api-docs",
        "/v3/api-docs/swagger-config"
      })
  void staticFileNeedsNoKey(String path) throws Exception {
    assertThat(get(path).statusCode()).isEqualTo(200);
  }

  @Test
  void pageCannotBeFramed() throws Exception {
    HttpResponse<String> page = get("/swagger-ui/index.html", "Authorization", "Bearer " + READER);

    assertThat(page.statusCode()).isEqualTo(200);
    assertThat(header(page, "X-Frame-Options")).isEqualTo("DENY");
    assertThat(header(page, "Content-Security-Policy")).contains("frame-ancestors 'none'");
  }
}
