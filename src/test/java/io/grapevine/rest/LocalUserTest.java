package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.test.context.TestPropertySource;

/** A peer with the default access, and another user of its machine, who cannot read the key. */
@TestPropertySource(properties = "grapevine.access.open=false")
class LocalUserTest extends RestTest {
  private static final String INVITATIONS = "/api/v1/network/invitations";

  @Test
  void ownKeyHasAllRights() throws Exception {
    String key = Files.readString(Path.of(KEY_FILE)).strip();

    assertThat(get("/api/v1/session", "Authorization", "Bearer " + key).body())
        .contains("\"admin\"]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "POST " + INVITATIONS,
        "POST /api/v1/jobs",
        "GET /api/v1/jobs",
        "GET /api/v1/session",
        "GET /api/%761/jobs",
        "GET /v1/files",
        "GET /actuator/prometheus"
      })
  void callWithoutTheKeyIsRefused(String line) throws Exception {
    assertThat(rawAnswer(line, "Host: localhost")).startsWith("HTTP/1.1 401");
    assertThat(rawAnswer(line, "Host: localhost\r\nAuthorization: Bearer any"))
        .startsWith("HTTP/1.1 401");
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
}
