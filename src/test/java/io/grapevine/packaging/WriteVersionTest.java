package io.grapevine.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.testing.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("nightly")
class WriteVersionTest {
  private static final Path SCRIPT = Path.of("src/build/java/WriteVersion.java").toAbsolutePath();

  @TempDir private Path project;

  @Test
  void versionOfASnapshotChangesWithItsSourcesOnly() throws Exception {
    write("pom.xml", "");
    write("openapi/grapevine.yaml", "");
    write("src/run/src/main/python/worker.py", "old");
    String first = manifestOf("1.2.3-SNAPSHOT");
    assertThat(first).matches("Implementation-Version: 1\\.2\\.3\\+\\p{XDigit}{8}\n");

    write("src/run/src/main/python/__pycache__/worker.pyc", "");
    write("src/run/src/main/.DS_Store", "");
    assertThat(manifestOf("1.2.3-SNAPSHOT")).isEqualTo(first);

    write("src/run/src/main/python/worker.py", "new");
    assertThat(manifestOf("1.2.3-SNAPSHOT")).isNotEqualTo(first);
  }

  @Test
  void versionOfAReleaseIsItsNumber() throws Exception {
    assertThat(manifestOf("1.2.3")).isEqualTo("Implementation-Version: 1.2.3\n");
  }

  private void write(String path, String text) throws IOException {
    Files.createDirectories(project.resolve(path).resolveSibling(""));
    Files.writeString(project.resolve(path), text);
  }

  private String manifestOf(String version) throws Exception {
    Programs.run(project, Programs.java(SCRIPT.toString(), version, "version.mf"));
    return Files.readString(project.resolve("version.mf"));
  }
}
