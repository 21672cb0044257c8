package io.grapevine.rest.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AccessRulesTest {
  private final AccessRules rules = new AccessRules(List.of());

  @ParameterizedTest
  @ValueSource(strings = {"/actuator/env", "/actuator/heapdump", "/actuator/configprops/x"})
  void readersSeeNoSettingsAndNoMemory(String path) {
    assertThat(rules.neededFor("GET", path)).isEqualTo(Right.ADMIN);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/actuator", "/actuator/prometheus", "/actuator/metrics/jvm.info"})
  void metersNeedOnlyTheRightMetrics(String path) {
    assertThat(rules.neededFor("GET", path)).isEqualTo(Right.METRICS);
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET", "HEAD", "OPTIONS"})
  void rulesOfFeaturesGiveTheGreatestRightForEveryWayToRead(String method) {
    AccessRule lenient = (_, _) -> Optional.of(Right.METRICS);
    AccessRule strict = (asked, _) -> Optional.of(Right.ADMIN).filter(_ -> asked.equals("GET"));

    assertThat(new AccessRules(List.of(lenient, strict)).neededFor(method, "/api/v1/orders"))
        .isEqualTo(Right.ADMIN);
  }
}
