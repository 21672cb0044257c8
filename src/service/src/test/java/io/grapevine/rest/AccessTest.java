package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.job.JobId;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import io.grapevine.testing.JobSamples;
import java.net.http.HttpResponse;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.test.context.TestPropertySource;

/** A peer with configured keys. */
@TestPropertySource(
    properties = {
      "grapevine.access.open=false",
      "grapevine.access.keys.reader.key=" + AccessTest.READER,
      "grapevine.access.keys.client.key=" + AccessTest.CLIENT_KEY,
      "grapevine.access.keys.client.right=submit",
      "grapevine.access.keys.operator.key=" + AccessTest.OPERATOR,
      "grapevine.access.keys.operator.right=admin"
    })
@Tag("slow")
class AccessTest extends RestTest {
  static final String READER = "reader-0123456789";
  static final String CLIENT_KEY = "client-0123456789";
  static final String OPERATOR = "operator-0123456789";

  private static final String LINKS = "/api/v1/session/links";
  private static final String TOKENS = "/api/v1/session/tokens";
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
  void linkGivesOneTokenWithTheRightsOfItsKeyUntilTheLogout() throws Exception {
    String link = json(post(LINKS, "", bearer(OPERATOR))).path("fragment").asString();
    String[] code = bearer(link.substring("#login=".length()));
    assertThat(get("/api/v1/session", code).statusCode()).isEqualTo(401);

    String[] token = bearer(json(post(TOKENS, "", code)).path("token").asString());

    assertThat(post(TOKENS, "", code).body()).contains("already been used");
    assertThat(get("/api/v1/session", token).body()).contains("operator", "admin");
    assertThat(send(to(TOKENS).headers(token).DELETE()).statusCode()).isEqualTo(204);
    assertThat(get("/api/v1/session", token).statusCode()).isEqualTo(401);
  }

  @Test
  void keyIsExchangedForATokenUnlessItIsThatOfAnAdministrator() throws Exception {
    String[] token = bearer(json(post(TOKENS, "", bearer(READER))).path("token").asString());

    assertThat(get("/api/v1/jobs", token).statusCode()).isEqualTo(200);
    assertThat(submit(ECHO, token).statusCode()).isEqualTo(403);
    assertThat(post(TOKENS, "", bearer(OPERATOR)).statusCode()).isEqualTo(400);
  }

  private static String[] bearer(String key) {
    return new String[] {"Authorization", "Bearer " + key};
  }

  @Test
  void missingRightIsNamed() throws Exception {
    HttpResponse<String> answer = submit(ECHO, "Authorization", "Bearer " + READER);

    assertThat(problem(answer, 403, "right-missing", "Right is missing").path("detail").asString())
        .contains("the submit right", "'reader'");
    assertThat(submit(ECHO, "Authorization", "Bearer " + CLIENT_KEY).statusCode()).isEqualTo(202);
    assertThat(service.requests().getFirst().client()).isEqualTo("client");
  }

  @Test
  void errorOfAFailingWorkerIsShownOnlyToClientsThatMayReadItsJob() throws Exception {
    String job = json(submit(ECHO, bearer(CLIENT_KEY))).path("id").asString();
    var worker =
        JobSamples.announcement(
            JobSamples.peer(1), "", new TreeSet<>(), null, "1", Attributes.NONE);
    service.know(new KnownPeer(worker, JobSamples.START, false));
    service.quarantine(
        new Quarantine(
            worker.peer(), new WorkType("echo"), JobId.parse(job).orElseThrow(), "secret"));

    assertThat(get("/api/v1/workers", bearer(CLIENT_KEY)).body()).contains(job, "secret");
    assertThat(get("/api/v1/workers", bearer(OPERATOR)).body()).contains(job, "secret");
    assertThat(get("/api/v1/workers", bearer(READER)).body())
        .contains(job)
        .doesNotContain("secret");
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

  @Test
  void swaggerUiLoadsOnlyFromThisPeer() throws Exception {
    assertThat(header(get("/swagger-ui/index.html"), "Content-Security-Policy"))
        .startsWith("default-src 'self';")
        .doesNotContain("script-src", "connect-src");
  }

  @Test
  void documentOfTheWorkTypesNeedsTheRightToRead() throws Exception {
    assertThat(get("/v3/api-docs/work-types").statusCode()).isEqualTo(401);
    assertThat(get("/v3/api-docs/work-types", bearer(READER)).body())
        .contains("/api/v1/queues/echo/jobs");
  }
}
