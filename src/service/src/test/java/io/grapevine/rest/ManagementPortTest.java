package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.web.server.LocalManagementPort;
import org.springframework.test.context.TestPropertySource;

/** A port of its own for Actuator, as the chart has it, is guarded like that of the service. */
@TestPropertySource(
    properties = {
      "management.server.port=0",
      "grapevine.access.open=false",
      "grapevine.access.keys.reader.key=" + ManagementPortTest.KEY
    })
@Tag("slow")
class ManagementPortTest extends RestTest {
  static final String KEY = "reader-0123456789";

  @LocalManagementPort int managementPort;

  @Test
  void onlyProbesNeedNoKey() throws Exception {
    assertThat(ask("/actuator/health/liveness").statusCode()).isEqualTo(200);
    assertThat(ask("/actuator/health/readiness").body()).isEqualTo("{\"status\":\"UP\"}");
    problem(ask("/actuator/prometheus"), 401, "unauthenticated", "Key needed");
    assertThat(ask("/actuator/prometheus", "Authorization", "Bearer " + KEY).statusCode())
        .isEqualTo(200);
    problem(ask("/actuator/health"), 401, "unauthenticated", "Key needed");
  }

  @Test
  void requestOfAnotherSiteIsRefused() throws Exception {
    assertThat(ask("/actuator/health/liveness", "Sec-Fetch-Site", "cross-site").statusCode())
        .isEqualTo(403);
  }

  private HttpResponse<String> ask(String path, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://localhost:" + managementPort + path));
    return send(headers.length == 0 ? request : request.headers(headers));
  }
}
