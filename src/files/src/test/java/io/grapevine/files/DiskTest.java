package io.grapevine.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.machine.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DiskTest {
  @TempDir Path folder;

  @Test
  void replaceLeavesOnlyTheNewContent() throws IOException {
    Path file = Disk.createDirectories(folder.resolve("a/b")).resolve("record");

    Disk.replace(file, new byte[] {1, 1});
    Disk.replace(file, new byte[] {2});

    assertThat(file).hasBinaryContent(new byte[] {2});
    assertThat(folder.resolve("a/b").toFile().list()).containsExactly("record");
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 40})
  void syncFailsIfOneOfTheFilesIsGone(int count) throws IOException {
    List<Path> paths = new ArrayList<>(List.of(folder));
    for (int i = 0; i < count; i++) {
      paths.add(Files.write(folder.resolve("file" + i), new byte[1]));
    }
    BulkSync.sync(paths);

    Files.delete(paths.getLast());

    assertThatThrownBy(() -> BulkSync.sync(paths)).isInstanceOf(NoSuchFileException.class);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void syncThatTheSystemRefusesIsAnErrorThatNamesTheFile() {
    assertThatThrownBy(() -> BulkSync.sync(List.of(folder, Path.of("/dev/null"))))
        .hasMessageStartingWith("The disk of /dev/null has failed: ");
  }

  @ParameterizedTest
  @CsvSource({"4.18.0-553.el8,false", "5.4.0,false", "5.8.0,true", "5.15.1,true", "6.1,true"})
  void syncfsIsUsedOnlyWhereItReportsErrors(String kernel, boolean isUsed) {
    assertThat(Syncfs.reportsErrors(kernel)).isEqualTo(isUsed);
  }
}
