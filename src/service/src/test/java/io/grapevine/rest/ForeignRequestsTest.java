package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.grapevine.coordination.machine.LocalHostName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ForeignRequestsTest extends RestTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /api/v1/jobs",
        "HEAD /api/v1/jobs",
        "OPTIONS /api/v1/jobs",
        "POST /api/v1/jobs",
        "GET /nowhere",
        "GET /problems/not-found",
        "GET /v3/api-docs",
        "GET /swagger-ui.html",
        "GET /swagger-ui/index.html",
        "GET /actuator/health",
        "GET /actuator/health/liveness",
        "GET /actuator/prometheus"
      })
  void foreignRequestIsRefusedOnEveryPath(String line) throws Exception {
    assertThat(rawAnswer(line, "Host: evil.example")).startsWith("HTTP/1.1 403");
    assertThat(rawAnswer(line, "Host: localhost\r\nSec-Fetch-Site: cross-site"))
        .startsWith("HTTP/1.1 403");
    assertThat(rawAnswer(line, "Host: localhost\r\nOrigin: http://evil.example"))
        .startsWith("HTTP/1.1 403");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "evil.example",
        "evil.example:8080",
        "EVIL.example.",
        "localhost.evil.example",
        "127.0.0.1.nip.io",
        "grapevine.default.svc.cluster.local.evil.example",
        "evil_host.example",
        "imagexresizer",
        "evil",
        "evil.localhost",
        "evil.local",
        "evil.lan",
        "evil.home.arpa",
        "evil.internal",
        "evil.default.svc",
        "evil.1",
        "1.2.3.4.5",
        "notpeer.example.com",
        "peer.example.com.evil.example"
      })
  void unknownHostIsRefused(String host) throws Exception {
    String answer =
        rawAnswer("GET /api/v1/jobs", "Host: " + host + "\r\nX-Forwarded-Host: localhost");

    assertThat(answer)
        .startsWith("HTTP/1.1 403")
        .contains("application/problem+json", "/problems/foreign-request")
        .contains("grapevine.rest.allowed-hosts");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost",
        "localhost:8080",
        "LocalHost.",
        "127.0.0.1:8080",
        "192.168.1.7",
        "[::1]:8080",
        "[2001:db8::1]",
        "image_resizer:9000",
        "peer.example.com",
        "PEER.example.com:443"
      })
  void knownHostIsServed(String host) throws Exception {
    assertThat(rawAnswer("GET /api/v1/jobs", "Host: " + host)).startsWith("HTTP/1.1 200");
  }

  @ParameterizedTest
  @ValueSource(strings = {"image_resizer:x", "image_resizer/x", "image_resizer@localhost"})
  void malformedHostWithAnUnderscoreIsRefused(String host) throws Exception {
    assertThat(rawAnswer("GET /api/v1/jobs", "Host: " + host)).startsWith("HTTP/1.1 400");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/api%2Fv1/jobs", "/api/v1%2fjobs", "/page/..%2Fapi/v1/jobs", "/..%2Fx"})
  void encodedSlashLeadsToNoOtherPath(String path) throws Exception {
    assertThat(rawAnswer("GET " + path, "Host: localhost")).startsWith("HTTP/1.1 400");
  }

  @Test
  void nameOfTheMachineIsServed() throws Exception {
    String name = LocalHostName.find().orElseGet(() -> abort("this machine has no name"));

    assertThat(rawAnswer("GET /api/v1/jobs", "Host: " + name)).startsWith("HTTP/1.1 200");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          localhost:80        | none        |                          | 200
          localhost:80        | same-origin | http://localhost         | 200
          127.0.0.1:80        | same-origin | https://other.example    | 200
          localhost:80        | cross-site  |                          | 403
          localhost:80        | cross-site  | http://localhost         | 403
          localhost:80        | same-site   |                          | 403
          localhost:80        | same-site   | http://localhost:3000    | 403
          localhost:80        |             | http://localhost         | 200
          localhost:81        |             | http://localhost:81      | 200
          localhost:81        |             | http://localhost:82      | 403
          image_resizer:81    |             | http://IMAGE_resizer:81  | 200
          [::1]:81            |             | http://[::1]:81          | 200
          127.0.0.1           |             | https://peer.example.com | 200
          localhost:80        |             | null                     | 403
          localhost:80        |             | file://                  | 403
          localhost:80        |             | http://127.0.0.1         | 403
          """)
  void browserHeadersNameTheSiteOfAPage(String host, String site, String origin, int status)
      throws Exception {
    String headers =
        "Host: "
            + host
            + (site == null ? "" : "\r\nSec-Fetch-Site: " + site)
            + (origin == null ? "" : "\r\nOrigin: " + origin);

    assertThat(rawAnswer("GET /api/v1/jobs", headers)).startsWith("HTTP/1.1 " + status);
  }

  @ParameterizedTest
  @CsvSource({
    "GET /,                       document, 200",
    "GET /,                       iframe,   403",
    "GET /page/app.js,            script,   403",
    "GET /swagger-ui/index.html,  document, 200",
    "GET /swagger-ui/index.html,  iframe,   403",
    "GET /swagger-ui/index.html,  empty,    403",
    "POST /swagger-ui/index.html, document, 403",
    "GET /api/v1/jobs,            document, 403"
  })
  void linkOnAnotherSiteReachesOnlyThePage(String line, String destination, int status)
      throws Exception {
    String headers =
        "Host: localhost\r\n"
            + "Sec-Fetch-Site: cross-site\r\n"
            + "Sec-Fetch-Mode: navigate\r\n"
            + "Sec-Fetch-Dest: "
            + destination;

    assertThat(rawAnswer(line, headers)).startsWith("HTTP/1.1 " + status);
  }
}
