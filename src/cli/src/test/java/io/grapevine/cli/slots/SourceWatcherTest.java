package io.grapevine.cli.slots;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceWatcherTest {
  @ParameterizedTest
  @CsvSource({
    "project/shop/prices.py, true",
    "elsewhere/helper.py, true",
    "project/notes.txt, false",
    "project/.venv/activate.py, false",
    "project/env/lib/site-packages/library.py, false",
    "project/data/files/tmp/grapevine-job-12/upload.py, false"
  })
  void onlySourcesOfTheProjectCount(String name, boolean counts, @TempDir Path root)
      throws IOException {
    Path project = Files.createDirectory(root.resolve("project"));
    SourceWatcher watcher =
        new SourceWatcher(
            TaskProgram.python("python3", project, List.of("../elsewhere/tasks.py"), List.of()));
    Path file = root.resolve(name);
    Files.createDirectories(requireNonNull(file.getParent()));

    Files.writeString(file, "1");
    assertThat(watcher.hasChanged()).isEqualTo(counts);
    assertThat(watcher.hasChanged()).isFalse();
    Files.writeString(file, "12");
    assertThat(watcher.hasChanged()).isEqualTo(counts);
    Files.delete(file);
    assertThat(watcher.hasChanged()).isEqualTo(counts);
  }
}
