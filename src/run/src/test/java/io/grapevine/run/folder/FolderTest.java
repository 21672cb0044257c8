package io.grapevine.run.folder;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.files.TransferProgress;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class FolderTest {

  @TempDir Path top;

  @BeforeEach
  void createFolders() throws Exception {
    sh("mkdir here");
  }

  @Test
  void unchangedFolderHasTheSameTreeAndAnEditWithTheOldTimeIsSeen() throws Exception {
    sh("echo a > here/f; touch -d @1000 here/f");
    byte[] first = snapshot().tree().toBytes();

    assertThat(snapshot().tree().toBytes()).isEqualTo(first);
    sh("echo b > here/f; touch -d @1000 here/f");
    assertThat(snapshot().tree().toBytes()).isNotEqualTo(first);
    sh("truncate -s -9 here.index");
    assertThat(snapshot().tree().entries()).hasSize(1);
  }

  @Test
  void fileThatChangesAfterItsSnapshotIsNamed() throws Exception {
    sh("echo a > here/f");
    Snapshot snapshot = snapshot();
    sh("echo bb > here/f");

    assertThatThrownBy(
            () -> snapshot.readAgain(snapshot.tree().blobs(), Digest::of, TransferProgress.NONE))
        .isInstanceOf(FileChangedException.class)
        .hasMessageStartingWith("f changed");
  }

  /** A new object each time, so the index comes from its file. */
  private Folder folder(String name) {
    return new Folder(top.resolve(name), top.resolve(name + ".index"));
  }

  private Snapshot snapshot() throws IOException {
    return folder("here")
        .snapshot(folder("here").list(_ -> false), Digest::of, TransferProgress.NONE);
  }

  private String sh(String script) {
    try {
      Process process =
          new ProcessBuilder("sh", "-ec", script)
              .directory(top.toFile())
              .redirectErrorStream(true)
              .start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
      assertThat(process.waitFor()).as(output).isZero();
      return output;
    } catch (IOException | InterruptedException failed) {
      throw new AssertionError(failed);
    }
  }
}
