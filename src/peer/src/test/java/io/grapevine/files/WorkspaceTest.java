package io.grapevine.files;

import static io.grapevine.testing.JobSamples.blob;
import static io.grapevine.testing.JobSamples.file;
import static io.grapevine.testing.JobSamples.files;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.readFiles;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.testing.JobSamples;
import io.grapevine.worker.Assignment;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "files are always copied there")
class WorkspaceTest {
  private static final Blob LARGE = blob(2 * BlobFile.PIECE + 1);

  private final Path root;
  private final FileFolder folder;
  private final Workspace workspace;

  /** The free bytes above the reserve. */
  private volatile long room = 1 << 29;

  WorkspaceTest(@TempDir Path root) {
    this.root = root;
    this.folder = new FileFolder(root, false, () -> new DiskSpace((128L << 20) + room, 1 << 30));
    this.workspace = new Workspace(scope(1));
  }

  @Test
  void filesOfAValueLieSideBySideInANewSubfolderUnlessTheirNamesCollide() throws IOException {
    List<Path> paths =
        workspace.layOut(
            Stream.of("list.m3u8", "part.ts", "PART.ts", "part.ts")
                .map(name -> file("", Blob.of(name.getBytes(UTF_8))).named(name))
                .toList());

    assertThat(paths).allSatisfy(it -> assertThat(it).hasContent(it.toFile().getName()));
    assertThat(paths.get(0).resolveSibling("part.ts")).isEqualTo(paths.get(1));
    assertThat(List.of(paths.get(1), paths.get(2), paths.get(3), input(workspace)))
        .map(Path::getParent)
        .doesNotHaveDuplicates()
        .allSatisfy(it -> assertThat(it).hasParent(workspace.folder()));
    assertThat(workspace.folder()).startsWith(root);
  }

  @Test
  void unchangedCopyMovesToOneLaterAttemptOfTheSameRequester() throws IOException {
    Path first = input(workspace);
    Object inode = inode(first);
    workspace.collect(files());

    assertThat(first).doesNotExist();
    assertThat(inode(input(new Workspace(scope(2))))).isNotEqualTo(inode);
    assertThat(inode(input(new Workspace(scope(1))))).isEqualTo(inode);
    assertThat(inode(input(new Workspace(scope(1))))).isNotEqualTo(inode);
  }

  @Test
  void failedAttemptLeavesNothingBehind() throws IOException {
    input(workspace);
    workspace.close();

    assertThat(root.resolve("tmp")).isEmptyDirectory();
    assertThat(root.resolve("cache", "spares")).doesNotExist();
    assertThatIOException().isThrownBy(workspace::folder);
  }

  @Test
  void spareCopyIsEvictedBeforeAnOlderBlob() throws IOException {
    Blob older = blob(10_000);
    scope(1).add(files(older));
    Sweeps.unpinJobs(folder);
    input(workspace);
    workspace.collect(files());
    workspace.close();
    assertThat(root.resolve("cache", "spares")).isNotEmptyDirectory();

    room = 0;
    folder.open(DiskSpace::forNewJobs).allowance().requireSpace(LARGE.size());

    assertThat(root.resolve("cache", "spares")).isEmptyDirectory();
    assertThat(scope(1).exists(older.digest(), older.size())).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {2 * BlobFile.PIECE + 1, 9 << 20})
  void storedFileIsCopiedByTheKernelAndStaysIndependentOfItsCopy(int size) throws IOException {
    Blob stored = store(blob(size));

    // Only the kernel can copy this blob, because reading it fails.
    Blob unreadable = new Blob(Bytes.absent(size), stored.digest());
    Path input = workspace.layOut(List.of(file("", unreadable))).getFirst();

    assertThat(Files.readAllBytes(input)).isEqualTo(blob(size).bytes().array());
    assertThat(Files.getPosixFilePermissions(input))
        .isEqualTo(Files.getPosixFilePermissions(input(workspace)));
    Files.write(input, new byte[9], StandardOpenOption.WRITE);
    assertThat(stored.bytes().array()).isEqualTo(blob(size).bytes().array());
  }

  @ParameterizedTest
  @ValueSource(strings = {"data", "checksum", "shorter", "longer", "missing"})
  void damagedStoredFileIsNotPassedToAHandler(String damage) throws IOException {
    Blob stored = store(LARGE);
    Path path = scope(1).file(LARGE.digest(), LARGE.size()).path();
    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
      switch (damage) {
        case "data", "checksum" -> {
          file.seek(damage.equals("data") ? BlobFile.PIECE : LARGE.size());
          file.writeInt(0x12345678);
        }
        case "shorter" -> file.setLength(BlobFile.PIECE);
        case "longer" -> file.setLength(file.length() + 1);
        default -> Files.delete(path);
      }
    }

    assertThatThrownBy(() -> workspace.layOut(List.of(file("", stored))))
        .isInstanceOf(DamagedDataException.class);
    assertThat(stored.bytes().isDamaged()).isTrue();
  }

  @Test
  void inputThatDoesNotFitIsRefused() {
    room = -(128L << 20);
    assertThatThrownBy(() -> input(workspace)).isInstanceOf(DiskFullException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"append", "link", "symlink", "chmod"})
  void changedCopyIsNotKept(String change) throws IOException {
    Path input = input(workspace);
    Path outside = root.resolve("outside");
    switch (change) {
      case "append" -> Files.write(input, new byte[1], StandardOpenOption.APPEND);
      case "link" -> Files.createLink(outside, input);
      case "symlink" -> Files.createSymbolicLink(input, Files.move(input, outside));
      default -> Files.setPosixFilePermissions(input, PosixFilePermissions.fromString("rwx------"));
    }
    workspace.collect(files());
    workspace.close();

    assertThat(root.resolve("tmp")).isEmptyDirectory();
    assertThat(root.resolve("cache", "spares")).doesNotExist();
  }

  @Test
  void spareCopyThatNoLongerMatchesItsChecksumsIsNotUsed() throws IOException {
    try (var leftOpen = new RandomAccessFile(input(workspace).toFile(), "rw")) {
      workspace.collect(files());
      leftOpen.writeLong(0);
    }
    assertThat(input(new Workspace(scope(1)))).hasBinaryContent(LARGE.bytes().array());
  }

  @Test
  void inputThatIsPassedOnKeepsItsDigestOnlyWhileItIsUnchanged() throws IOException {
    // Hashing the file again could not give this digest.
    Blob marked = new Blob(LARGE.bytes(), blob(1).digest());
    Path input = workspace.layOut(List.of(file("", marked))).getFirst();
    assertThat(workspace.read(input).digest()).isEqualTo(marked.digest());

    byte[] zeros = new byte[(int) LARGE.size()];
    FileTime time = Files.getLastModifiedTime(input);
    Files.setLastModifiedTime(Files.write(input, zeros), time);
    assertThat(workspace.read(input).digest()).isEqualTo(Blob.of(zeros).digest());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, BlobFile.PIECE, 2 * BlobFile.PIECE + 1})
  void outputIsMovedIfItIsLargeEvenIfItIsNamedTwiceAndThroughASymlink(int size) throws IOException {
    Blob blob = blob(size);
    Path output = Files.write(workspace.folder().resolve("output"), blob.bytes().array());
    Path link = Files.createSymbolicLink(output.resolveSibling("link"), output);

    Content result =
        workspace.collect(
            files(workspace.read(output), workspace.read(link), workspace.read(output)));

    assertThat(Files.notExists(output)).isEqualTo(size > BlobFile.PIECE);
    workspace.close();
    assertThat(readFiles(result)).containsExactly(blob, blob, blob);
  }

  @ParameterizedTest
  @ValueSource(strings = {"itself", "link", "symlink", "linked folder"})
  void outputThatIsOrLinksToAFileOutsideTheWorkspaceIsCopied(String way) throws IOException {
    Path outside = Files.write(root.resolve("outside"), LARGE.bytes().array());
    Path inside = workspace.folder().resolve("inside");
    Path output =
        switch (way) {
          case "link" -> Files.createLink(inside, outside);
          case "symlink" -> Files.createSymbolicLink(inside, outside);
          case "linked folder" -> Files.createSymbolicLink(inside, root).resolve("outside");
          default -> outside;
        };

    Content result = workspace.collect(files(workspace.read(output)));
    workspace.close();

    assertThat(outside).hasBinaryContent(LARGE.bytes().array());
    Files.writeString(outside, "changed");
    assertThat(readFiles(result)).containsExactly(LARGE);
  }

  @Test
  void outputThatChangesAfterItWasReadIsRefusedByName() throws IOException {
    Path output = Files.writeString(workspace.folder().resolve("output"), "one");
    Content result = files(workspace.read(output));
    Files.writeString(output, "two");

    assertThatIOException()
        .isThrownBy(() -> workspace.collect(result))
        .withMessageContaining(output + " changed while");
  }

  @Test
  void folderIsRefusedWithAdvice() {
    assertThatIOException()
        .isThrownBy(() -> workspace.read(workspace.folder()))
        .withMessageContaining("a list of its files, or an archive");
  }

  private FileFolder.Scope scope(int requester) {
    return folder.of(
        new Assignment(peer(requester), new AttemptId(job(1), 1), JobSamples.reservation(1)),
        peer(0));
  }

  private Blob store(Blob blob) throws IOException {
    return scope(1).add(files(blob)).files().stream().findFirst().orElseThrow().blob();
  }

  private static Path input(Workspace workspace) throws IOException {
    return workspace.layOut(List.of(file("", LARGE))).getFirst();
  }

  private static Object inode(Path file) throws IOException {
    return Files.getAttribute(file, "unix:ino");
  }
}
