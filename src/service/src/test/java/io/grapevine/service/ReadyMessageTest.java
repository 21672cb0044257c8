package io.grapevine.service;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.springframework.mock.env.MockEnvironment;

class ReadyMessageTest {
  private final MockEnvironment environment = new MockEnvironment();

  @Test
  void addressIsTheOneThatIsListenedAt() {
    assertThat(address()).isEqualTo("http://localhost:8080");
    environment.setProperty("server.address", "0.0.0.0");
    assertThat(address()).isEqualTo("http://localhost:8080");
    environment.setProperty("server.address", "fd00::1");
    assertThat(address()).isEqualTo("http://[fd00::1]:8080");
  }

  @Test
  void addressHasTheSchemeAndTheContextPath() {
    environment.setProperty("server.address", "127.0.0.1");
    environment.setProperty("server.servlet.context-path", "/work/");
    environment.setProperty("server.ssl.enabled", "true");
    assertThat(address()).isEqualTo("https://127.0.0.1:8080/work");
  }

  private String address() {
    return ReadyMessage.address(environment, "8080");
  }
}
