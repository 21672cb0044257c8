package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.test.context.TestPropertySource;

/** A peer with the default access, and another user of its machine, who cannot read the key. */
@TestPropertySource(properties = "grapevine.access.open=false")
@Tag("slow")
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
}
