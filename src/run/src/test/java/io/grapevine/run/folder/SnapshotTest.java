package io.grapevine.run.folder;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.FolderIndex.Hashed;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files on their way into blobs and back. A sink changes a file to do so while it is read. */
class SnapshotTest {
  @TempDir private Path top;
  private Path here;
  private final Map<Digest, byte[]> stored = new ConcurrentHashMap<>();

  @BeforeEach
  void createFolder() throws IOException {
    here = Files.createDirectory(top.resolve("here"));
  }

  @Test
  void fileThatKeepsGrowingGoesAsItWasWhenItWasOpened() throws IOException {
    Path log = Files.writeString(here.resolve("log"), "first\n");

    Snapshot snapshot =
        snapshot(
            block -> {
              Files.writeString(log, "more\n", APPEND);
              return store(block);
            });

    assertThat(Blobs.read(this::read, snapshot.tree(List.of()).blobs().getFirst()))
        .hasContent("first\n");
  }

  @Test
  void fileThatIsRewrittenOnceIsReadAgain() throws IOException {
    Path file = Files.writeString(here.resolve("f"), "old");

    Snapshot snapshot =
        snapshot(
            block -> {
              if (stored.isEmpty()) {
                Files.writeString(file, "newer");
              }
              return store(block);
            });

    assertThat(Blobs.read(this::read, snapshot.tree(List.of()).blobs().getFirst()))
        .hasContent("newer");
  }

  @Test
  void fileThatIsRewrittenWithoutAPauseIsLeftOutAndNamed() throws IOException {
    Path file = Files.writeString(here.resolve("f"), "0");
    AtomicInteger version = new AtomicInteger();

    Snapshot snapshot =
        snapshot(
            block -> {
              int next = version.incrementAndGet();
              Files.writeString(file, Integer.toString(next).repeat(1 + next));
              return store(block);
            });

    assertThat(snapshot.tree(List.of()).entries()).isEmpty();
    assertThat(snapshot.unsteady()).containsExactly("f");
  }

  @Test
  void filesThatVanishAfterTheListingAreNotInTheTree() throws IOException {
    Files.writeString(Files.createDirectory(here.resolve("d")).resolve("f"), "1");
    Files.writeString(here.resolve("gone"), "2");
    Files.writeString(here.resolve("stays"), "3");
    Listing listing = Listing.of(here);
    for (String path : new String[] {"d/f", "d", "gone"}) {
      Files.delete(here.resolve(path));
    }

    Snapshot snapshot =
        new Snapshot(listing.files(), new FolderIndex(null), this::store, TransferProgress.NONE);

    assertThat(snapshot.tree(listing.others()).entries())
        .extracting(Tree.Entry::path)
        .containsOnly("d", "stays");
    assertThat(snapshot.unsteady()).isEmpty();
  }

  @Test
  void indexThatCannotBeWrittenFailsNothing() throws IOException {
    Path file = Files.writeString(here.resolve("f"), "1");
    FolderIndex index = new FolderIndex(file.resolve("index"));

    assertThat(FolderTrees.of(here, index, this::store).count()).isOne();
  }

  @Test
  void indexAppendsOneEditAndSurvivesATornAppend() throws IOException {
    Path file = top.resolve("index");
    Map<String, Hashed> files = new HashMap<>();
    for (int i = 0; i < 1000; i++) {
      files.put("f" + i, hashed(i));
    }
    save(file, files);
    byte[] first = Files.readAllBytes(file);

    save(file, Map.of("f1", hashed(-1)));

    byte[] second = Files.readAllBytes(file);
    assertThat(second).startsWith(first).hasSizeBetween(first.length + 1, first.length + 150);
    assertThat(new FolderIndex(file).find("f1", hashed(-1).stamp())).isEqualTo(hashed(-1));
    Files.write(file, Arrays.copyOf(second, second.length - 1));
    assertThat(new FolderIndex(file).find("f1", hashed(-1).stamp())).isNull();
    save(file, Map.of("f3", hashed(-3)));
    assertThat(new FolderIndex(file).find("f2", hashed(2).stamp())).isEqualTo(hashed(2));
    assertThat(new FolderIndex(file).find("f3", hashed(-3).stamp())).isEqualTo(hashed(-3));
  }

  @Test
  void fileEqualsEachBlobThatIsWrittenOverIt() throws IOException {
    Random random = new Random(3);
    Path file = top.resolve("file");
    byte[] content = new byte[3 << 20];
    BlobId present = null;
    for (int round = 0; round < 12; round++) {
      content = Arrays.copyOf(content, (3 << 20) - random.nextInt(2) * random.nextInt(3 << 20));
      byte[] patch = new byte[random.nextInt(content.length / 2 + 1)];
      if (round % 3 < 2) {
        random.nextBytes(patch);
      }
      int at = random.nextInt(content.length - patch.length);
      System.arraycopy(patch, 0, content, at, patch.length);
      BlobId id = Blobs.write(this::store, new ByteArrayInputStream(content));

      try (FileChannel channel = FileChannel.open(file, CREATE, WRITE)) {
        FileBlocks.write(channel, round % 4 == 3 ? null : present, id, this::read);
      }

      assertThat(Arrays.mismatch(Files.readAllBytes(file), content)).isEqualTo(-1);
      present = id;
    }
  }

  private static void save(Path file, Map<String, Hashed> files) {
    FolderIndex index = new FolderIndex(file);
    files.forEach(index::put);
    index.save();
  }

  private static Hashed hashed(int number) {
    FileStamp stamp = new FileStamp(0100644, 0, number, number, number, 1);
    return new Hashed(stamp, new BlobId(Digest.of(new byte[0]), 0));
  }

  private Snapshot snapshot(Blocks.Sink sink) throws IOException {
    return new Snapshot(
        Listing.of(here).files(), new FolderIndex(null), sink, TransferProgress.NONE);
  }

  private Digest store(byte[] block) {
    Digest digest = Digest.of(block);
    stored.put(digest, block);
    return digest;
  }

  private byte[] read(Digest digest) {
    return Objects.requireNonNull(stored.get(digest));
  }
}
