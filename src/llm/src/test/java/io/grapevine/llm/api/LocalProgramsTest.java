package io.grapevine.llm.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.rest.RestTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.TestPropertySource;

/** A peer with the default access, and programs on its machine that have no key. */
@TestPropertySource(properties = "grapevine.access.open=false")
@Import(ModelsSlice.class)
@Tag("slow")
class LocalProgramsTest extends RestTest {
  @ParameterizedTest
  @ValueSource(strings = {"/api/v1/jobs", "/api/%761/jobs", "/api/v1/usage", "/v1/files"})
  void otherCallsNeedTheKey(String path) throws Exception {
    assertThat(rawAnswer("GET " + path, "Host: localhost")).startsWith("HTTP/1.1 401");
  }

  @Test
  void encodedSlashDoesNotLeadOutOfTheModels() throws Exception {
    assertThat(rawAnswer("GET /v1/models/..%2F..%2Fapi/v1/jobs", "Host: localhost"))
        .startsWith("HTTP/1.1 400");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/v1/models/../../api/v1/jobs",
        "/api/v1/jobs/../../../v1/models",
        "/api/v1/jobs;/v1/models"
      })
  void pathThatLooksLikeOneOfModelsIsRefused(String path) throws Exception {
    assertThat(rawAnswer("GET " + path, "Host: localhost")).startsWith("HTTP/1.1 4");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Host: localhost",
        "Host: [::1]:8080",
        "Host: 127.0.0.1\r\nAuthorization: Bearer any",
        "Host: localhost\r\nAuthorization: Bearer not a key",
        "Host: localhost\r\nOrigin: http://localhost:3000"
      })
  void modelsNeedNoKey(String headers) throws Exception {
    assertThat(rawAnswer("GET /v1/models", headers)).startsWith("HTTP/1.1 200");
    assertThat(rawAnswer("GET /api/tags", headers)).startsWith("HTTP/1.1 200");
    // The controller has read the request, which has no model.
    assertThat(rawAnswer("POST /v1/chat/completions", headers)).startsWith("HTTP/1.1 400");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Host: peer.example.com",
        "Host: 192.0.2.1",
        "Host: localhost\r\nX-Forwarded-For: 127.0.0.1",
        "Host: localhost\r\nForwarded: for=192.0.2.1"
      })
  void modelsNeedTheKeyBehindAProxy(String headers) throws Exception {
    assertThat(rawAnswer("GET /v1/models", headers)).startsWith("HTTP/1.1 401");
  }

  @ParameterizedTest
  @CsvSource({
    "/v1/chat/completions, http://localhost:3000,     200",
    "/api/chat,            https://ui.localhost,      200",
    "/api/tags,            app://obsidian.md,         200",
    "/api/v1/jobs,         http://localhost:3000,     403",
    "/v1/files,            http://localhost:3000,     403",
    "/api/%761/jobs,       http://localhost:3000,     403",
    "/v1/chat/completions, http://localhost.evil.com, 403",
    "/v1/chat/completions, http://evil.com,           403",
    "/v1/chat/completions, null,                      403"
  })
  void languageModelsAnswerPagesOfLocalPrograms(String path, String origin, int status)
      throws Exception {
    String browser = "Host: localhost:8080\r\nSec-Fetch-Site: cross-site\r\nOrigin: " + origin;
    String preflight =
        "\r\nAccess-Control-Request-Method: POST"
            + "\r\nAccess-Control-Request-Headers: authorization,content-type";

    String allowed = rawAnswer("OPTIONS " + path, browser + preflight);
    String answered = rawAnswer("GET " + path, browser);

    assertThat(allowed).startsWith("HTTP/1.1 " + status);
    assertThat(allowed.contains("Access-Control-Allow-Headers: authorization, content-type"))
        .isEqualTo(status == 200);
    assertThat(answered.contains("Access-Control-Allow-Origin: *")).isEqualTo(status == 200);
    assertThat(answered.startsWith("HTTP/1.1 403")).isEqualTo(status == 403);
  }
}
