package io.grapevine.files;

import static io.grapevine.testing.JobSamples.blob;
import static io.grapevine.testing.JobSamples.file;
import static io.grapevine.testing.JobSamples.files;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.readFiles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.testing.JobSamples;
import io.grapevine.worker.Assignment;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

class FileFolderTest {
  private static final int PIECE = BlobFile.PIECE;
  private static final Blob LARGE = blob(2 * PIECE);

  private final Path root;
  private FileFolder folder;

  /** The free bytes above the reserve. */
  private volatile long room = 1 << 29;

  FileFolderTest(@TempDir Path root) {
    this.root = root;
    this.folder = start();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, PIECE, PIECE + 1, 2 * PIECE, 3 * PIECE + 5})
  void bytesComeBackAndOnlySmallBodiesAreOnTheHeap(int size) throws IOException {
    Blob sent = blob(size);
    Blob body = request().write(out -> out.writeAll(sent.bytes().stream()));

    assertThat(body.bytes().heapSize()).isEqualTo(size > PIECE ? 0 : size);
    for (Blob written : List.of(body, write(request(), sent))) {
      assertThat(written.digest()).isEqualTo(sent.digest());
      assertThat(written.bytes().array()).isEqualTo(sent.bytes().array());
      assertThat(written.bytes().slice(size / 3, size * 4L / 5).array())
          .isEqualTo(sent.bytes().slice(size / 3, size * 4L / 5).array());
    }
    assertThat(root.resolve("tmp")).isEmptyDirectory();
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void blobThatCannotBeRenamedFailsLikeOneThatCannotBeWritten(CapturedOutput log)
      throws IOException {
    Files.createDirectories(path(LARGE).resolve("obstacle"));

    assertThatThrownBy(() -> write(request(), LARGE)).isInstanceOf(DiskFullException.class);
    assertThat(root.resolve("tmp")).isEmptyDirectory();
    assertThat(log).contains("Cannot write a file", path(LARGE).toString());
  }

  @Test
  void blobIsDeletedWithItsLastPin() throws IOException {
    try (var second = request()) {
      try (var first = request()) {
        write(first, LARGE);
        assertThat(second.holds(LARGE.digest(), LARGE.size())).isFalse();
        assertThat(second.pin(LARGE.digest(), LARGE.size())).isTrue();
      }
      Sweeps.unpinJobs(folder);
      folder.deleteUnlessPinned(LARGE.digest());
      assertThat(path(LARGE)).exists();
    }
    assertThat(path(LARGE)).doesNotExist();
  }

  @Test
  void durableBlobOutlivesItsPinsAndASecondUpload() throws IOException {
    try (var scope = request()) {
      scope.addDurably(files(LARGE).blobs());
    }
    try (var scope = request()) {
      write(scope, LARGE);
    }
    assertThat(path(LARGE)).exists();
    folder.deleteUnlessPinned(LARGE.digest());
    assertThat(path(LARGE)).doesNotExist();
  }

  @Test
  void blobOfAJobIsDeletedOnlyAfterSeveralConsecutiveSweepsFindNoJob() throws IOException {
    write(folder.of(job(1)), LARGE);
    for (int sweep = 0; sweep < 9; sweep++) {
      folder.sweep(_ -> false);
      folder.sweep(job(1)::equals);
    }
    assertThat(path(LARGE)).exists();
    Sweeps.unpinJobs(folder);
    assertThat(path(LARGE)).doesNotExist();
  }

  @Test
  void cacheFreesDiskSpaceByEvictingTheLeastRecentlyUsedUnpinnedBlob() throws IOException {
    List<Blob> blobs = List.of(blob(10_000), blob(10_001), blob(10_002));
    for (int index : new int[] {0, 1, 2, 0}) {
      cache().add(files(blobs.get(index)));
      Sweeps.unpinJobs(folder);
    }
    room = 0;
    assertThatThrownBy(() -> request().allowance().requireSpace(40_000))
        .isInstanceOf(DiskFullException.class);
    request().allowance().requireSpace(1);
    assertThat(blobs).map(this::isCached).containsExactly(true, false, true);

    cache().add(files(blobs.get(2)));
    folder.sweep(_ -> true);
    assertThat(blobs).map(this::isCached).containsExactly(false, false, true);
  }

  @Test
  void restartKeepsTheCacheInItsOrderAndDeletesDrafts() throws IOException {
    List<Blob> blobs = List.of(blob(1), blob(2), blob(3));
    for (Blob blob : blobs) {
      var written = (BlobFile) Objects.requireNonNull(write(cache(), blob).bytes().source());
      Files.setLastModifiedTime(written.path(), FileTime.fromMillis(100_000 / blob.size()));
    }
    cache().writer().write(LARGE.bytes().array());

    folder = start();
    room = 0;
    request().allowance().requireSpace(1);

    assertThat(blobs).map(this::isCached).containsExactly(true, true, false);
    assertThat(root.resolve("tmp")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"flipped", "cut", "swapped", "missing"})
  void damagedBlobIsDetectedAndRepairedByTheNextWrite(String damage) throws IOException {
    Content value = request().add(files(LARGE));
    Path path = path(LARGE);
    byte[] flipped = Files.readAllBytes(path);
    flipped[PIECE + 7] ^= 1;
    Files.delete(path);
    switch (damage) {
      case "flipped" -> Files.write(path, flipped);
      case "cut" -> Files.write(path, LARGE.bytes().array());
      case "swapped" -> Files.move(path(write(request(), Blob.of(new byte[2 * PIECE]))), path);
      default -> {}
    }

    assertThatThrownBy(() -> readFiles(value)).hasCauseInstanceOf(DamagedDataException.class);
    assertThat(value.isDamaged()).isTrue();
    assertThat(readFiles(request().add(files(LARGE)))).containsExactly(LARGE);
  }

  @Test
  void fullDiskRefusesLargeBytesOnly() throws IOException {
    room = 0;
    assertThat(request().write(out -> out.write(new byte[PIECE])).size()).isEqualTo(PIECE);
    assertThatThrownBy(() -> request().write(out -> out.write(new byte[PIECE + 1])))
        .isInstanceOf(DiskFullException.class);
  }

  @Test
  void interruptedWriteIsNotBlamedOnTheDisk() {
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() -> write(request(), LARGE)).isInstanceOf(InterruptedIOException.class);
    } finally {
      Thread.interrupted();
    }
  }

  @Test
  void clientMayUseAtMostHalfOfTheAvailableDiskSpace() throws IOException {
    room = 5L * PIECE;
    assertThatThrownBy(
            () -> folder.openFor("mallory", LARGE::size).allowance().requireSpace(LARGE.size()))
        .isInstanceOf(DiskFullException.class);
    try (var first = folder.openFor("mallory", () -> 0);
        var second = folder.openFor("mallory", () -> 0);
        var other = folder.openFor("ann", () -> 0)) {
      write(first, LARGE);
      write(second, LARGE);
      assertThatThrownBy(() -> write(second, LARGE)).isInstanceOf(DiskFullException.class);
      write(other, LARGE);
    }
    folder.openFor("mallory", () -> 0).allowance().requireSpace(LARGE.size());
  }

  @Test
  void foreignFileThatHasChangedIsNotCopied() throws IOException {
    Path file = Files.write(root.resolve("input"), LARGE.bytes().array());
    Content value = files(ForeignFile.read(file));
    assertThat(readFiles(value)).containsExactly(LARGE);
    Files.write(file, new byte[2 * PIECE]);
    assertThatIOException()
        .isThrownBy(() -> request().add(value))
        .withMessageContaining(file + " changed while");
  }

  @Test
  void foreignFileThatHasGrownIsNotCopied() throws IOException {
    Path file = Files.write(root.resolve("input"), LARGE.bytes().array());
    Content value = files(ForeignFile.read(file));
    Files.write(file, new byte[1], StandardOpenOption.APPEND);

    assertThatIOException()
        .isThrownBy(() -> request().add(value))
        .withMessageContaining(file + " changed while");
  }

  @Test
  void foreignFileThatWasDeletedIsNotTakenForAFaultOfTheDisk() throws IOException {
    Path file = Files.write(root.resolve("input"), LARGE.bytes().array());
    Content value = files(ForeignFile.read(file));
    Files.delete(file);

    assertThatThrownBy(() -> request().add(value)).isInstanceOf(FileChangedException.class);
  }

  /** The files of procfs have more bytes than their size says, like a file that is growing. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void foreignFileThatGrowsWhileItIsHashedIsRefused() {
    assertThatIOException()
        .isThrownBy(() -> ForeignFile.read(Path.of("/proc/version")))
        .withMessageContaining("/proc/version changed");
  }

  @Test
  void foreignFileIsNotTakenForAnEarlierOneWithItsSizeAndTime() throws IOException {
    for (Blob blob : List.of(LARGE, Blob.of(new byte[2 * PIECE]))) {
      Path file = Files.write(root.resolve("input"), blob.bytes().array());
      Files.setLastModifiedTime(file, FileTime.fromMillis(0));

      assertThat(ForeignFile.read(file).digest()).isEqualTo(blob.digest());
    }
  }

  private FileFolder start() {
    return new FileFolder(root, true, () -> new DiskSpace((128L << 20) + room, 1 << 30));
  }

  private FileFolder.Scope request() {
    return folder.open(DiskSpace::forNewJobs);
  }

  private FileFolder.Scope cache() {
    return folder.of(
        new Assignment(peer(1), new AttemptId(job(1), 1), JobSamples.reservation(1)), peer(0));
  }

  private boolean isCached(Blob blob) {
    return cache().exists(blob.digest(), blob.size());
  }

  private Path path(Blob blob) {
    return root.resolve(blob.digest().hex());
  }

  private static Blob write(FileFolder.Scope scope, Blob blob) throws IOException {
    return scope.writeFile(blob.bytes().stream()::transferTo);
  }
}
