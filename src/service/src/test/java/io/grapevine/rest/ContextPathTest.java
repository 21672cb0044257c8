package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.test.context.TestPropertySource;
import tools.jackson.databind.JsonNode;

/**
 * The service below a path of its own, or of a proxy; and with a port for management, since a
 * context of its own would take seconds.
 */
@TestPropertySource(properties = {"server.servlet.context-path=/work", "management.server.port=0"})
@Tag("slow")
class ContextPathTest extends RestTest {
  private static final String JOB = "{\"type\":\"echo\",\"payload\":1}";

  @Value("${local.management.port}")
  int managementPort;

  @Test
  void managementPortRefusesForeignRequestsToo() throws Exception {
    String request = "GET /actuator/health HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n";
    port = managementPort;

    assertThat(raw(request.formatted("localhost"))).startsWith("HTTP/1.1 200");
    assertThat(raw(request.formatted("evil.example"))).startsWith("HTTP/1.1 403");
  }

  @Test
  void linksLeadBelowTheContextPath() throws Exception {
    HttpResponse<String> submitted = post("/work/api/v1/jobs", JOB);

    assertThat(get(header(submitted, "Location")).statusCode()).isEqualTo(200);
    assertThat(header(get("/work/swagger-ui.html"), "Location"))
        .isEqualTo("/work/swagger-ui/index.html");
    assertThat(JSON.readTree(get("/work/v3/api-docs").body()).at("/servers/0/url").asString(""))
        .isEqualTo("/work");
  }

  @Test
  void pageIsBelowTheContextPathAndThatOfAProxy() throws Exception {
    assertThat(get("/work/").body()).contains("src=\"page/app.js\"");
    assertThat(get("/work/", "X-Forwarded-Prefix", "/pub").body()).contains("page/app.js");
    assertThat(get("/work/page/app.js", "X-Forwarded-Prefix", "/pub").statusCode()).isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /work/nowhere",
        "GET /work/api/v1/jobs/x",
        "GET /work/error",
        "GET /nowhere",
        "GET /work/api/v1/jobs?<x>",
        "DELETE /work/api/v1/jobs"
      })
  void problemTypesDoNotDependOnTheContextPath(String line) throws Exception {
    String answer = raw(line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");

    String type = answer.substring(answer.indexOf("\"type\":\"") + 8).split("\"", 2)[0];
    assertThat(type).startsWith("/problems/");
    assertThat(JSON.readTree(get("/work" + type).body()).path("type").asString("")).isEqualTo(type);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/work/nowhere", "/work/problems/not-found", "/work/problems/nothing"})
  void textsNameNoPathOutsideOfTheContext(String path) throws Exception {
    JsonNode answer = JSON.readTree(get(path).body());

    assertThat(answer.path("detail").asString("") + answer.path("description").asString(""))
        .isNotBlank()
        .doesNotContain("/");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /pub          | /pub
          /pub/         | /pub
          /a, /b/c      | /a/b/c
          //evil.test   | /work
          /../x         | /work
          http://x      | /work
          /             | /work
          """)
  void linksLeadBelowThePathOfAProxy(String prefix, String path) throws Exception {
    String[] proxy = {"X-Forwarded-Prefix", prefix, "X-Forwarded-Host", "evil.test"};

    assertThat(header(post("/work/api/v1/jobs", JOB, proxy), "Location"))
        .startsWith(path + "/api/v1/jobs/");
    assertThat(header(get("/work/swagger-ui.html", proxy), "Location"))
        .isEqualTo(path + "/swagger-ui/index.html");
    assertThat(get("/work/v3/api-docs", proxy).body())
        .contains("\"servers\":[{\"url\":\"" + path + "\"");
    assertThat(get("/work/v3/api-docs/work-types", proxy).body())
        .contains("\"servers\":[{\"url\":\"" + path + "\"");
    assertThat(
            json(get("/work/v3/api-docs/swagger-config", proxy))
                .path("urls")
                .findValuesAsString("url"))
        .containsExactlyInAnyOrder(path + "/v3/api-docs", path + "/v3/api-docs/work-types");
    assertThat(get("/work/nowhere", proxy).body()).contains("\"type\":\"/problems/not-found\"");
    assertThat(get("/work/error", proxy).body()).contains("\"type\":\"/problems/");
  }
}
