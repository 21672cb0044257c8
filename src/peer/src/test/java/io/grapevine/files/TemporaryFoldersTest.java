package io.grapevine.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TemporaryFoldersTest {
  @Test
  void newRootDeletesOnlyTheRootsOfDeadProcesses(@TempDir Path parent) throws IOException {
    Path living = TemporaryFolders.createRoot(parent);
    Path starting = Files.createDirectory(parent.resolve("grapevine-process-1"));
    Path dead = Files.createDirectory(parent.resolve("grapevine-process-2"));
    Files.createFile(dead.resolve("lock"));
    Files.createDirectories(dead.resolve("1/work"));

    Path next = TemporaryFolders.createRoot(parent);

    assertThat(parent.toFile().listFiles())
        .containsExactlyInAnyOrder(living.toFile(), starting.toFile(), next.toFile());
  }
}
