package io.grapevine.coordination.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.data.Bytes;
import io.grapevine.testing.JobSamples;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SpoolTest {
  private static final int PIECE = Bytes.MAX_PIECE;

  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(ints = {0, 1, PIECE, PIECE + 1, 2 * PIECE, 3 * PIECE + 5})
  void bytesComeBackAndOnlySmallOnesAreOnTheHeap(int size) throws IOException {
    byte[] sent = random(size);

    Bytes bytes = new Spool(folder).open().read(new ByteArrayInputStream(sent), Long.MAX_VALUE);

    assertThat(bytes.stream().readAllBytes()).isEqualTo(sent);
    assertThat(bytes.heapSize()).isEqualTo(size > PIECE ? 0 : size);
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void readLeavesWhatFollowsTheLimit() throws IOException {
    InputStream in = new ByteArrayInputStream(random(3 * PIECE));

    assertThat(new Spool(folder).open().read(in, 2 * PIECE + 1).size()).isEqualTo(2 * PIECE + 1);
    assertThat(in.available()).isEqualTo(PIECE - 1);
  }

  @Test
  void sliceIsReadFromAnyPosition() throws IOException {
    byte[] sent = random(3 * PIECE);
    Bytes bytes = new Spool(folder).open().read(new ByteArrayInputStream(sent), sent.length);

    InputStream rest = bytes.slice(5, 2 * PIECE + 9).stream();
    rest.skipNBytes(PIECE);

    assertThat(rest.readAllBytes()).isEqualTo(Arrays.copyOfRange(sent, PIECE + 5, 2 * PIECE + 9));
  }

  @Test
  void fullDiskRefusesLargeBytesOnly() throws IOException {
    Spool.Scope full = new Spool(folder, () -> new DiskRoom(1 << 20, 1 << 30)).open();

    assertThat(full.read(new ByteArrayInputStream(random(PIECE)), Long.MAX_VALUE).size())
        .isEqualTo(PIECE);
    assertThatThrownBy(() -> full.read(new ByteArrayInputStream(random(PIECE + 1)), Long.MAX_VALUE))
        .isInstanceOf(Spool.FullException.class);
  }

  @Test
  void interruptedWriteIsNotBlamedOnTheDisk() {
    Spool.Writer writer = new Spool(folder).open().writer();
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() -> writer.write(random(2 * PIECE)))
          .isInstanceOf(InterruptedIOException.class);
    } finally {
      Thread.interrupted();
    }
  }

  @Test
  void clientGetsNoMoreOfTheDiskThanStaysFreeForTheOthers() throws IOException {
    Spool spool = new Spool(folder, () -> new DiskRoom((128L << 20) + 5L * PIECE, 1 << 30));
    assertThatThrownBy(() -> spool.openFor("mallory", () -> 2L * PIECE).requireRoom(2 * PIECE))
        .isInstanceOf(Spool.FullException.class);

    try (Spool.Scope first = spool.openFor("mallory", () -> 0);
        Spool.Scope second = spool.openFor("mallory", () -> 0);
        Spool.Scope third = spool.openFor("mallory", () -> 0);
        Spool.Scope other = spool.openFor("ann", () -> 0)) {
      large(first);
      large(second);
      assertThatThrownBy(() -> large(third)).isInstanceOf(Spool.FullException.class);
      large(other);
    }

    spool.openFor("mallory", () -> 0).requireRoom(2 * PIECE);
  }

  @Test
  void closingAScopeUnmapsItsFilesAtOnceAndNoOthers() throws IOException {
    Spool spool = new Spool(folder);
    Bytes other = large(spool.open());
    long mappedBefore = mappedFiles();
    Bytes own;
    try (Spool.Scope scope = spool.open()) {
      own = large(scope);
    }

    assertThat(mappedFiles()).isEqualTo(mappedBefore);
    assertThatThrownBy(() -> own.stream().read()).hasMessageContaining("deleted");
    assertThat(other.array()).hasSize(2 * PIECE);
  }

  @Test
  void fileOfAJobStaysWhileTheJobIsThereOrTheFileIsRead() throws IOException {
    Spool spool = new Spool(folder);
    Bytes bytes;
    try (Spool.Scope scope = spool.of(JobSamples.job(1))) {
      bytes = scope.read(new ByteArrayInputStream(new byte[2 * PIECE]), 2 * PIECE);
    }

    IntStream.range(0, 9).forEach(_ -> spool.sweep(JobSamples.job(1)::equals));
    for (int sweep = 0; sweep < 9; sweep++) {
      assertThat(bytes.array()).hasSize(2 * PIECE);
      spool.sweep(_ -> false);
    }

    IntStream.range(0, Spool.IDLE_SWEEPS).forEach(_ -> spool.sweep(_ -> false));
    assertThatThrownBy(() -> bytes.stream().read()).hasMessageContaining("deleted");
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void fileIsAdoptedOnlyIfItHasNoOtherName() throws IOException {
    byte[] sent = random(2 * PIECE + 1);
    Path file = Files.write(folder.resolve("output"), sent);
    Path link = folder.resolve("link");
    try (Spool.Scope scope = new Spool(folder).open()) {
      assertThat(scope.adopt(Files.createSymbolicLink(link, file))).isEmpty();
      Files.delete(link);
      assertThat(scope.adopt(Files.createLink(link, file))).isEmpty();
      Files.delete(link);

      assertThat(scope.adopt(file).orElseThrow().array()).isEqualTo(sent);
      assertThat(folder).isEmptyDirectory();
    }
  }

  @Test
  void moveNeedsRoomAndDeletesItsSourceUnlessThatIsAnUpload() throws IOException {
    Spool spool = new Spool(folder);
    Spool full = new Spool(folder, () -> new DiskRoom(0, 1 << 30));
    Path file = folder.resolve("input");
    try (Spool.Scope job = spool.open();
        Spool.Scope client = spool.openFor("ann", () -> 0)) {
      Bytes payload = large(job);
      Bytes upload = large(client);
      assertThatThrownBy(() -> full.open().move(payload, file))
          .isInstanceOf(Spool.FullException.class);
      byte[] sent = payload.array();

      job.move(payload, file);
      job.move(upload, folder.resolve("upload"));

      assertThat(file).hasBinaryContent(sent);
      assertThatThrownBy(() -> payload.stream().read()).hasMessageContaining("deleted");
      assertThat(folder.resolve("upload")).hasBinaryContent(upload.array());
    }
  }

  private static Bytes large(Spool.Scope scope) throws IOException {
    return scope.read(new ByteArrayInputStream(random(2 * PIECE)), Long.MAX_VALUE);
  }

  /** The mappings of this test's files, where Linux shows them; 0 on other systems. */
  private long mappedFiles() throws IOException {
    Path maps = Path.of("/proc/self/maps");
    return Files.exists(maps)
        ? Files.readAllLines(maps).stream().filter(line -> line.contains(folder.toString())).count()
        : 0;
  }

  private static byte[] random(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }
}
