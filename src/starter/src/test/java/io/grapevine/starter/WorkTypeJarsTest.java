package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.grapevine.starter.settings.StartupException;
import io.grapevine.testing.DocumentedCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WorkTypeJarsTest {
  @Test
  void documentedWorkTypeIsFoundInAJarAndInAFolder(@TempDir Path folder) throws Exception {
    Path jar = DocumentedCode.workTypeJar(folder);

    assertThat(WorkTypeJars.load(List.of(jar, folder)))
        .extracting(handler -> handler.type().name())
        .containsExactly("shout", "shout");
  }

  @Test
  void fileThatIsNotThereIsNamed() {
    assertThatExceptionOfType(StartupException.class)
        .isThrownBy(() -> WorkTypeJars.load(List.of(Path.of("none.jar"))))
        .withMessageContaining("none.jar, which has no work type: there is no such file");
  }

  @Test
  void jarWithoutServicesIsNamed(@TempDir Path folder) throws Exception {
    Path empty = Files.createDirectory(folder.resolve("empty"));

    assertThatExceptionOfType(StartupException.class)
        .isThrownBy(() -> WorkTypeJars.load(List.of(empty)))
        .withMessageContaining("META-INF/services/io.grapevine.work.WorkHandler is missing");
  }
}
