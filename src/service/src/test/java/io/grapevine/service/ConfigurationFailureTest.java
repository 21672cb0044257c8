package io.grapevine.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grapevine.starter.settings.StartupException;
import org.junit.jupiter.api.Test;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.YAMLException;

/** What is wrong is said in one sentence that names the property. */
class ConfigurationFailureTest {

  @Test
  void failureIsASentenceWithoutAStackTrace() {
    StartupException failure = new StartupException("The key file is broken.");

    FailureAnalysis analysis =
        new StartupFailureAnalyzer().analyze(new IllegalStateException(failure));

    assertThat(analysis).isNotNull();
    assertThat(analysis.getDescription()).isEqualTo("The key file is broken.");
  }

  @Test
  void fileThatIsNoYamlIsNamedWithItsLine() {
    Throwable failure =
        assertThrows(YAMLException.class, () -> new Yaml().load("grapevine:\n\tkey: secret"));

    FailureAnalysis analysis = new StartupFailureAnalyzer().analyze(failure);

    assertThat(analysis).isNotNull();
    assertThat(analysis.getDescription())
        .contains("not valid YAML", "TAB", "line 2")
        .doesNotContain("secret");
  }
}
