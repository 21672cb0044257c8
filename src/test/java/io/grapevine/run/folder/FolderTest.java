package io.grapevine.run.folder;

import static io.grapevine.job.BlobId.BLOCK_SIZE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.files.Blocks;
import io.grapevine.files.DiskFullException;
import io.grapevine.files.Progress;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import io.grapevine.run.folder.Folder.Changes;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A requester's folder "here", a worker's folder "there", and what neither may touch. */
@EnabledOnOs(OS.LINUX)
class FolderTest {
  private static final Predicate<String> IGNORED = Ignore.of(List.of());
  private static final Tree EMPTY = Tree.of(List.of());

  @TempDir Path top;
  private final Map<Digest, byte[]> stored = new ConcurrentHashMap<>();
  private final List<Digest> read = new CopyOnWriteArrayList<>();

  @BeforeEach
  void createFolders() throws Exception {
    sh("mkdir here there outside; echo secret > outside/key");
  }

  @Test
  void syncedFolderHasTheSameNamesModesTimesAndLinks() throws Exception {
    sh(
        """
        cd here; mkdir -p a/empty .git; : > a/nothing; echo 1 > "$(printf 'a/\\377 \\303\\251%%')"
        echo 2 > run; chmod 4755 run; touch -d @1000 run; ln -s ../run a/link; ln -s "$PWD/a" full
        """);

    Tree tree = send();

    assertThat(sh("diff -r here there || :")).isEqualTo("Only in here: .git");
    assertThat(sh("cd there; stat -c '%A %Y' run; readlink a/link full"))
        .matches("-rwx.* 1000\n../run\na");
    assertThat(collect(tree).tree().entries()).isEmpty();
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
            () -> snapshot.readAgain(snapshot.tree().blobs(), this::store, Progress.NONE))
        .isInstanceOf(FileChangedException.class)
        .hasMessageStartingWith("f changed");
  }

  @Test
  void secondSyncReadsOnlyTheBlockThatDiffers() throws Exception {
    sh("echo same > here/small");
    try (RandomAccessFile large = new RandomAccessFile(top.resolve("here/large").toFile(), "rw")) {
      large.setLength(2L * BLOCK_SIZE + 9);
      send();
      large.seek(BLOCK_SIZE);
      large.write(1);
      large.setLength(2L * BLOCK_SIZE);
    }
    read.clear();

    send();

    assertThat(read).as("both indexes and one block").hasSize(3);
    sh("diff -r here there");
  }

  @Test
  void syncUndoesWhateverACommandDid() throws Exception {
    sh("cd here; mkdir d e; for f in a b c d/key e/f g; do echo $f > $f; done; ln -s a l");
    send();
    sh(
        """
        cd there; rm -r d c l; ln -s ../outside d; ln -s ../outside/key c; ln -f a b; mkfifo l
        echo x > g; mkdir -p "new/$(printf 'folder/%.0s' $(seq 700))"; chmod 0 e new/folder .
        """);

    send();

    assertThat(sh("diff -r --no-dereference here there; cat outside/*")).isEqualTo("secret");
    folder("there").delete();
    assertThat(top.resolve("there")).doesNotExist();
  }

  @Test
  void syncOfFilesLargerThanTheDiskWritesNothing() {
    BlobId huge = new BlobId(Digest.of(new byte[0]), BlobId.SIZE_MAX, 44);
    Tree tree =
        Tree.of(IntStream.range(0, 4000).mapToObj(i -> Entry.file("f" + i, huge, 0)).toList());

    assertThatThrownBy(() -> folder("there").sync(tree, this::read))
        .isInstanceOf(DiskFullException.class);
    assertThat(top.resolve("there")).isEmptyDirectory();
  }

  @Test
  void changesAreWhatIsNewAndNameWhatCannotReturn() throws Exception {
    sh("cd here; echo 1 > same; echo 1 > touched; echo 1 > edited; echo 1 > tool");
    Tree tree = send();
    sh(
        """
        cd there; touch touched; echo 2 > edited; chmod +x tool; mkdir empty __pycache__
        mkfifo pipe; ln -s ../outside out; ln -s . self; ln -s self/../outside/key trick
        truncate -s 100G sparse; mkdir -p "$(printf 'd/%.0s' $(seq 200))"
        """);

    Changes changes = collect(tree);

    assertThat(changes.tree().filter(path -> !path.startsWith("d")).entries())
        .extracting(Entry::path)
        .containsExactly("edited", "empty", "self", "tool");
    assertThat(changes.leftOut())
        .containsOnlyKeys("__pycache__", "pipe", "out", "trick", "sparse", "d/".repeat(100) + "d");
  }

  @Test
  void folderThatBecomesALinkDuringAScanGivesNothingFromOutside() throws Exception {
    sh("mkdir there/a; echo public > there/a/key; : > there/z");
    Predicate<String> swapsAtTheLastMoment =
        path -> {
          if (path.equals("a/key")) {
            sh("mv there/a moved; ln -s ../outside there/a");
          }
          return false;
        };

    Changes changes = folder("there").collect(EMPTY, swapsAtTheLastMoment, 100, this::store);

    assertThat(changes.leftOut()).containsOnlyKeys("a/key");
    assertThat(stored).doesNotContainKey(Digest.of("secret\n".getBytes(UTF_8)));
  }

  @Test
  void folderThatBecomesALinkDuringASyncLetsNothingOut() throws Exception {
    Tree tree = Tree.of(List.of(Entry.file("a/key", blob("mine"), 0)));
    Blocks swapping =
        digest -> {
          sh("mv there/a moved; ln -s ../outside there/a");
          return read(digest);
        };

    assertThatThrownBy(() -> folder("there").sync(tree, swapping)).isInstanceOf(IOException.class);
    assertThat(sh("cat outside/*; stat -c %Y outside/key")).matches("secret\n\\d{10,}");
  }

  /** A new object each time, so the index comes from its file. */
  private Folder folder(String name) {
    return new Folder(top.resolve(name), top.resolve(name + ".index"));
  }

  private Snapshot snapshot() throws IOException {
    return folder("here").snapshot(folder("here").list(IGNORED), this::store, Progress.NONE);
  }

  private Tree send() throws IOException {
    Snapshot snapshot = snapshot();
    folder("there").sync(snapshot.tree(), this::read);
    return snapshot.tree();
  }

  private Changes collect(Tree base) throws IOException {
    return folder("there").collect(base, IGNORED, 1000, this::store);
  }

  private BlobId blob(String text) {
    return new BlobId(store(text.getBytes(UTF_8)), text.length());
  }

  private Digest store(byte[] block) {
    stored.put(Digest.of(block), block.clone());
    return Digest.of(block);
  }

  private byte[] read(Digest digest) {
    read.add(digest);
    return Objects.requireNonNull(stored.get(digest));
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
