package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.service.SettingsCheckTest;
import io.grapevine.service.settings.HttpProperties;
import io.grapevine.service.settings.HttpProperties.Endpoint;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.StandardEnvironment;

/** What {@code docs/reference/work-types.md} says about names. */
class HttpPropertiesTest {
  private static final String ENDPOINTS = "grapevine.http.endpoints";

  private static Map<String, Endpoint> endpoints(
      Map<String, Object> variables, Map<String, Object> arguments) {
    StandardEnvironment environment = SettingsCheckTest.environment(variables, arguments);
    SettingsCheckTest.check(environment);
    return Binder.get(environment).bindOrCreate("grapevine.http", HttpProperties.class).endpoints();
  }

  @Test
  void urlAloneIsAnEndpoint() {
    assertThat(
            endpoints(
                Map.of("GRAPEVINE_HTTP_ENDPOINTS_RESIZE", "http://b/"),
                Map.of(
                    ENDPOINTS + ".word-count",
                    "http://a/",
                    ENDPOINTS + "[text.words]",
                    "http://c/",
                    "grapevine.http.endpoints.http",
                    "http://d/")))
        .isEqualTo(
            Map.of(
                "word-count",
                Endpoint.of("http://a/"),
                "resize",
                Endpoint.of("http://b/"),
                "text.words",
                Endpoint.of("http://c/"),
                "http",
                Endpoint.of("http://d/")));
  }

  @Test
  void environmentVariableAddsAKey() {
    Map<String, Endpoint> endpoints =
        endpoints(
            Map.of("GRAPEVINE_HTTP_ENDPOINTS_WORDCOUNT_HEADERS_X_API_KEY", "secret\n"),
            Map.of(ENDPOINTS + ".word-count.url", "http://a/"));
    assertThat(endpoints).containsOnlyKeys("word-count");
    assertThat(endpoints.get("word-count"))
        .isEqualTo(
            new Endpoint("http://a/", Map.of("x-api-key", "secret"), null, null, true, null, 0));
    assertThat(endpoints.toString()).doesNotContain("secret");
  }

  @Test
  void nameThatIsNoWorkTypeIsNamed() {
    assertThatThrownBy(() -> endpoints(Map.of(), Map.of(ENDPOINTS + ".word_count", "http://a/")))
        .rootCause()
        .hasMessageContaining("has the invalid name 'word_count'");
  }

  @Test
  void urlAloneTakesNoFurtherSettings() {
    Map<String, Object> both =
        Map.of(ENDPOINTS + ".a-b", "http://a/", ENDPOINTS + ".a-b.concurrency", "1");
    assertThatThrownBy(() -> endpoints(Map.of(), both))
        .hasMessageContaining("grapevine.http.endpoints.a-b.url");
  }

  @ParameterizedTest
  @CsvSource({
    "grapevine.http.endpoints.a.headers.X-Api-Key,******",
    "GRAPEVINE_HTTP_ENDPOINTS_A_HEADERS_X_API_KEY,******",
    "grapevine.http.endpoints.a.concurrency,secret",
    "grapevine.inference.key,******",
    "GRAPEVINE_STORAGE_URL,******",
    "grapevine.storage.password,******",
    "GRAPEVINE_INFERENCE_KEY,******"
  })
  void actuatorHidesKeys(String key, String shown) {
    SanitizableData setting = new SanitizableData(null, key, "secret");
    assertThat(
            new HandlerConfiguration.ActuatorConfiguration()
                .grapevineHiddenKeys()
                .apply(setting)
                .getValue())
        .isEqualTo(shown);
  }
}
