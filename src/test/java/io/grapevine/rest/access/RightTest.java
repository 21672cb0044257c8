package io.grapevine.rest.access;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RightTest {
  @ParameterizedTest
  @ValueSource(strings = {"/actuator/env", "/actuator/heapdump", "/actuator/configprops/x"})
  void readersSeeNoSettingsAndNoMemory(String path) {
    assertThat(Right.neededFor("GET", path)).isEqualTo(Right.ADMIN);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/actuator", "/actuator/prometheus", "/actuator/metrics/jvm.info"})
  void metersNeedOnlyTheRightMetrics(String path) {
    assertThat(Right.neededFor("GET", path)).isEqualTo(Right.METRICS);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/v1/chat/completions", "/api/show", "/api/pull", "/api/v1/jobs/live"})
  void submittersUseLanguageModels(String path) {
    assertThat(Right.neededFor("POST", path)).isEqualTo(Right.SUBMIT);
  }
}
