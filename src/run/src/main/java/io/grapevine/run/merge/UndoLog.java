package io.grapevine.run.merge;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SPARSE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.Folders;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The write-ahead log of the merges of one run, and the files that they overwrite or delete.
 *
 * <p>Each pass of a merge writes one record with its steps, and keeps the old files, before it
 * changes anything. So the log may name steps that never happened, but it misses none. An undo
 * compares each step with what is on the disk anyway. A record that a loss of power has torn is
 * ignored, since its pass had not begun to change files.
 *
 * <p>An old file is kept as a hard link, which costs neither time nor room. It is copied if the log
 * is on another file system, or if it has further names through which it could still change.
 */
final class UndoLog {
  private static final int COPY_BUFFER_SIZE = 64 << 10;

  /**
   * What one pass of a merge is about to do.
   *
   * @param result identifies the result that it merges
   * @param ceiling of the times, so that a later pass gives the remaining files the same ones
   * @param drafts the paths of its temporary files, so that a later pass removes them
   */
  record Pass(String result, long ceiling, List<Change> steps, List<String> drafts) {}

  private final Path directory;

  /** The number of records that {@link #catchUp} has read. */
  private int known;

  /** For each path, the change that leads back to the state before the first of those records. */
  private final Map<String, Change> back = new TreeMap<>();

  private final Map<String, Change> lastSteps = new TreeMap<>();
  private List<String> lastDrafts = List.of();

  UndoLog(Path directory) {
    this.directory = directory;
  }

  /** Writes a record, and returns the paths that make it and the kept files durable. */
  List<Path> append(Pass pass) throws IOException {
    Files.createDirectories(directory);
    Path file = Files.write(record(count()), encode(pass), CREATE_NEW, WRITE);
    return List.of(file, directory, directory.resolveSibling(""));
  }

  /**
   * As {@link #append}, but it replaces the last record if that is for the same result. The new
   * pass must stand for the old one too. An object that has read the old one does not notice.
   */
  List<Path> amend(Pass pass) throws IOException {
    int count = count();
    Pass last = count == 0 ? null : read(count - 1);
    if (last == null || !last.result().equals(pass.result())) {
      return append(pass);
    }
    Disk.replace(record(count - 1), encode(pass));
    return List.of(directory);
  }

  private static byte[] encode(Pass pass) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeUTF(pass.result());
    out.writeLong(pass.ceiling());
    out.writeInt(pass.steps().size());
    for (Change step : pass.steps()) {
      write(out, step);
    }
    out.writeInt(pass.drafts().size());
    for (String draft : pass.drafts()) {
      out.writeUTF(draft);
    }
    out.write(Digest.of(bytes.toByteArray()).toBytes());
    return bytes.toByteArray();
  }

  static void write(DataOutputStream out, Change change) throws IOException {
    out.writeUTF(change.path());
    write(out, change.before());
    write(out, change.after());
  }

  static Change readChange(DataInputStream in) throws IOException {
    String path = in.readUTF();
    return new Change(path, read(in, path), read(in, path));
  }

  private static void write(DataOutputStream out, @Nullable Entry entry) throws IOException {
    out.writeUTF(entry == null ? "" : entry.type().name());
    if (entry != null) {
      out.writeInt(entry.mode());
      out.writeLong(entry.modifiedNanos());
      out.writeUTF(entry.content() == null ? "" : entry.content().toString());
      out.writeUTF(entry.target() == null ? "" : entry.target());
    }
  }

  /** Reads the records that this object has not read yet. Returns the intact ones, oldest first. */
  List<Pass> catchUp() throws IOException {
    if (known > 0 && Files.notExists(record(known - 1))) {
      // The run was undone, or the log has expired.
      known = 0;
      back.clear();
    }
    List<Pass> passes = new ArrayList<>();
    for (; Files.exists(record(known)); known++) {
      Pass pass = read(known);
      if (pass != null) {
        passes.add(pass);
        pass.steps().forEach(this::invert);
        lastDrafts = pass.drafts();
      }
    }
    return passes;
  }

  /** Null if the record is torn. */
  private @Nullable Pass read(int number) throws IOException {
    byte[] bytes = Files.readAllBytes(record(number));
    int end = Math.max(0, bytes.length - Digest.SIZE_BYTES);
    byte[] digest = Digest.of(Arrays.copyOf(bytes, end)).toBytes();
    return Arrays.equals(digest, Arrays.copyOfRange(bytes, end, bytes.length))
        ? read(new DataInputStream(new ByteArrayInputStream(bytes)))
        : null;
  }

  private static Pass read(DataInputStream in) throws IOException {
    Pass pass = new Pass(in.readUTF(), in.readLong(), new ArrayList<>(), new ArrayList<>());
    for (int left = in.readInt(); left > 0; left--) {
      pass.steps().add(readChange(in));
    }
    for (int left = in.readInt(); left > 0; left--) {
      pass.drafts().add(in.readUTF());
    }
    return pass;
  }

  private static @Nullable Entry read(DataInputStream in, String path) throws IOException {
    String type = in.readUTF();
    if (type.isEmpty()) {
      return null;
    }
    int mode = in.readInt();
    long modified = in.readLong();
    BlobId content = BlobId.ofText(in.readUTF()).orElse(null);
    String target = in.readUTF();
    return new Entry(
        path, Tree.Type.valueOf(type), mode, modified, content, target.isEmpty() ? null : target);
  }

  private int count() {
    int count = known;
    while (Files.exists(record(count))) {
      count++;
    }
    return count;
  }

  private Path record(int number) {
    return directory.resolve("pass-" + number);
  }

  private void invert(Change step) {
    Change earlier = back.get(step.path());
    // A step that begins where the last one began shows that the last one did not happen.
    Change last = lastSteps.put(step.path(), step);
    Entry original =
        earlier != null
                && (isSame(earlier.before(), step.before())
                    || isSame(earlier.before(), step.after())
                    || (last != null && isSame(last.before(), step.before())))
            ? earlier.after()
            : step.before();
    if (step.after() == null && original == null) {
      back.remove(step.path());
    } else {
      back.put(step.path(), new Change(step.path(), step.after(), original));
    }
  }

  /**
   * The changes that lead back to the state before the first pass, as of the last {@link #catchUp}.
   * If the user has edited a path between two passes, they lead back to that edit.
   */
  List<Change> inverse() {
    return List.copyOf(back.values());
  }

  /** The one of {@link #inverse()} for a path; null if there is none. */
  @Nullable Change inverse(String path) {
    return back.get(path);
  }

  /** The temporary files of the last pass that was read. A killed process may have left them. */
  List<String> lastDrafts() {
    return lastDrafts;
  }

  static boolean isSame(@Nullable Entry one, @Nullable Entry other) {
    return one == null ? other == null : MergePlan.haveSameContent(one, other);
  }

  /** Where the old version of a file or a symlink is kept. */
  Path placeOf(Entry entry) {
    String key = entry.path() + "\0" + entry.content() + "\0" + entry.target();
    return directory.resolve(Digest.of(FileNames.toBytes(key)).hex().substring(0, 32));
  }

  /**
   * Makes {@code to} a hard link to a file, or else a copy that has the same holes. A symlink is
   * copied as it is.
   *
   * @return whether content was written, which must be synced
   */
  static boolean duplicate(Path from, Path to, boolean mayLink) throws IOException {
    Files.deleteIfExists(to);
    if (Files.isSymbolicLink(from)) {
      Files.copy(from, to, NOFOLLOW_LINKS);
      return false;
    }
    try {
      if (mayLink) {
        Files.createLink(to, from);
        return false;
      }
    } catch (FileSystemException | UnsupportedOperationException otherDisk) {
      // A copy works everywhere.
    }
    Folders.requireRoom(to.resolveSibling(""), Files.size(from));
    try (FileChannel in = FileChannel.open(from, READ, NOFOLLOW_LINKS);
        FileChannel out = FileChannel.open(to, CREATE_NEW, WRITE, SPARSE)) {
      copy(in, out);
    } catch (IOException failed) {
      Files.deleteIfExists(to);
      throw failed;
    }
    return true;
  }

  private static void copy(FileChannel in, FileChannel out) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(COPY_BUFFER_SIZE);
    byte[] zeros = new byte[COPY_BUFFER_SIZE];
    long position = 0;
    for (int count; (count = in.read(buffer.clear())) >= 0; position += count) {
      if (!Arrays.equals(buffer.array(), 0, count, zeros, 0, count)) {
        for (buffer.flip(); buffer.hasRemaining(); ) {
          out.write(buffer, position + buffer.position());
        }
      }
    }
    if (out.size() < position) {
      out.write(ByteBuffer.allocate(1), position - 1);
    }
  }
}
