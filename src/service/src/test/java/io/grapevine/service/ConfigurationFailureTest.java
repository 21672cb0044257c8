package io.grapevine.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grapevine.coordination.machine.LocalHostName;
import io.grapevine.starter.LocalMachine;
import io.grapevine.starter.StartupException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.YAMLException;

/** What is wrong is said in one sentence that names the property. */
class ConfigurationFailureTest {

  @Test
  void hostNameIsMadeToFit() {
    assertThat(LocalMachine.peerName("b\u00fcro.lan")).isEqualTo("b-ro.lan");
    assertThat(LocalMachine.peerName("x".repeat(80))).hasSize(63);
    assertThat(LocalMachine.peerName(" ")).isEqualTo("unnamed");
  }

  @Test
  void nameFromJoinComesBeforeTheHostName(@TempDir Path data) throws IOException {
    Path keyFile = data.resolve("peer.key");
    Files.writeString(LocalHostName.givenBeside(keyFile), "attic\n");

    assertThat(LocalMachine.name(keyFile)).isEqualTo("attic");
  }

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
