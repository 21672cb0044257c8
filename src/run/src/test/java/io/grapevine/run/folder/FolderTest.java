package io.grapevine.run.folder;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.files.BlockStore;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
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
    byte[] first = tree().toBytes();

    assertThat(tree().toBytes()).isEqualTo(first);
    sh("echo b > here/f; touch -d @1000 here/f");
    assertThat(tree().toBytes()).isNotEqualTo(first);
    sh("truncate -s -9 here.index");
    assertThat(tree().entries()).hasSize(1);
  }

  @Test
  void fileThatChangesAfterItsSnapshotIsNamed() throws Exception {
    sh("echo a > here/f");
    List<FolderScan.Found> files = Listing.of(top.resolve("here")).files();
    Snapshot snapshot =
        new Snapshot(files, new FolderIndex(null), Digest::of, TransferProgress.NONE);
    BlockStore empty = new BlockStore(top.resolve("blocks"));
    sh("echo bb > here/f");

    assertThatThrownBy(
            () -> snapshot.store(snapshot.tree(List.of()), empty, empty, TransferProgress.NONE))
        .isInstanceOf(FileChangedException.class)
        .hasMessageStartingWith("f changed");
  }

  /** The index is a new object each time, so it comes from its file. */
  private Tree tree() throws IOException {
    return FolderTrees.of(
        top.resolve("here"), new FolderIndex(top.resolve("here.index")), Digest::of);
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
