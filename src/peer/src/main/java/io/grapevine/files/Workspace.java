package io.grapevine.files;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The working directory of one attempt. It stages the attempt's input files and collects its result
 * files, for Python tasks, commands and Java handlers alike. It is located inside the {@link
 * FileFolder}, and thus on the disk that the worker monitors. Thread-safe.
 *
 * <p>A handler may modify its inputs, so they are copies rather than links into the cache or the
 * store. Most handlers only read them, however. A large input that a successful attempt has left
 * unchanged therefore becomes a <em>spare copy</em>, which is moved into the workspace of the same
 * requester's next attempt that needs it. For example, forty jobs that share a model on two slots
 * need only two copies. A failed or stopped attempt leaves no spare copy, because its processes may
 * still be writing.
 *
 * <p>Results are collected in two steps, because a result may refer to the same file several times,
 * possibly through a symlink. First, {@link #read} hashes each file in place. After the handler has
 * returned, {@link #collect} moves the large files that have no links outside the workspace, and
 * copies the rest.
 */
public final class Workspace implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Workspace.class);

  private static final FileAttribute<?> OWNER_ONLY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

  private final FileFolder.Scope blobs;

  /** The large files whose checksums were recorded when they were staged or read, by real path. */
  private final Map<Path, Known> known = new HashMap<>();

  private @Nullable Path folder;
  private volatile @Nullable CompletionStage<?> lastUse;
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

  private record Known(PlainFile file, Map<String, Object> version, boolean isInput) {}

  /** Creates a workspace. Its folder is created lazily. */
  public Workspace(FileFolder.Scope blobs) {
    this.blobs = blobs;
  }

  /** The real path of the folder, which is created at the first call. */
  public synchronized Path folder() throws IOException {
    Path path = path();
    if (Files.isDirectory(path)) {
      return path;
    }
    return PlainFile.isOnUnix(path)
        ? Files.createDirectory(path, OWNER_ONLY)
        : Files.createDirectory(path);
  }

  /**
   * Like {@link #folder}, but leaves it to another process to create the folder if it needs one.
   */
  public synchronized Path path() throws IOException {
    if (closed.isDone()) {
      throw new IOException("the attempt has ended, and its folder has been deleted");
    }
    if (folder == null) {
      folder = blobs.newFolderPath();
    }
    return folder;
  }

  /**
   * Copies the given files into the workspace, arranged as described in {@link FileLayout}.
   *
   * @return the absolute paths of the files, in order
   * @throws DiskFullException if there is not enough disk space
   */
  public synchronized List<Path> layOut(List<FileEntry> files) throws IOException {
    if (files.isEmpty()) {
      return new ArrayList<>();
    }
    FileLayout layout = new FileLayout(folder());
    List<Path> paths = new ArrayList<>();
    Map<Path, Blob> missing = new LinkedHashMap<>();
    for (FileEntry file : files) {
      Path path = layout.newPath(file.name());
      paths.add(path);
      Optional<PlainFile> spare = blobs.takeSpare(file.blob().digest());
      if (spare.isPresent()) {
        remember(spare.get().moveTo(path), true);
      } else {
        missing.put(path, file.blob());
      }
    }
    blobs.allowance().requireSpace(missing.values().stream().mapToLong(Blob::size).sum());
    for (Map.Entry<Path, Blob> each : missing.entrySet()) {
      Blob blob = each.getValue();
      remember(PlainFile.copy(blob, blobs.file(blob.digest(), blob.size()), each.getKey()), true);
    }
    return paths;
  }

  private void remember(PlainFile file, boolean isInput) throws IOException {
    if (file.size() > Bytes.MAX_PIECE) {
      known.put(file.path(), new Known(file, PlainFile.version(file.path()), isInput));
    }
  }

  /**
   * Hashes a file that the handler returns, which may be outside the workspace. An unchanged input
   * is not hashed again.
   *
   * @throws IOException if the path is not a readable file, or the file is still being written
   */
  public synchronized Blob read(Path path) throws IOException {
    Path real = Files.exists(path) ? path.toRealPath() : path;
    if (!isOwn(real)) {
      return ForeignFile.read(real);
    }
    Known earlier = known.get(real);
    if (earlier != null && isUntouched(earlier) && earlier.file().isIntact()) {
      return earlier.file().blob();
    }
    PlainFile file = PlainFile.hash(real);
    remember(file, false);
    return file.blob();
  }

  /**
   * Ends a successful attempt, and keeps its unchanged inputs as spare copies.
   *
   * @return the result, with all its blobs in the peer's folder
   */
  public synchronized Content collect(Content result) throws IOException {
    Set<Digest> wanted = result.blobs().map(Blob::digest).collect(Collectors.toSet());
    for (Known each : known.values()) {
      PlainFile file = each.file();
      if (!each.isInput()
          && wanted.contains(file.digest())
          && isUntouched(each)
          && !blobs.pinIfIntact(file.digest(), file.size())
          && file.isIntact()) {
        blobs.adopt(file);
      }
    }
    Content kept = result.hasBlobs() ? blobs.add(result) : result;
    known.values().stream()
        .filter(it -> it.isInput() && isUntouched(it))
        .forEach(this::keepAsSpare);
    return kept;
  }

  private void keepAsSpare(Known input) {
    try {
      blobs.addSpare(input.file());
    } catch (IOException failed) {
      LOG.debug("The next attempt has to copy {} again", input.file().path(), failed);
    }
  }

  private boolean isUntouched(Known it) {
    try {
      return isOwn(it.file().path()) && it.version().equals(PlainFile.version(it.file().path()));
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Whether this is a writable regular file in the workspace with no other hard links, so that it
   * can safely be moved.
   */
  private boolean isOwn(Path file) throws IOException {
    return folder != null
        && PlainFile.isOnUnix(file)
        && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
        && file.toRealPath().startsWith(folder)
        && Files.getAttribute(file, "unix:nlink").equals(1)
        && Files.isWritable(file)
        && Files.isWritable(requireNonNull(file.getParent()));
  }

  /** Completes when the attempt has ended, so that the files of its result have been stored. */
  public CompletionStage<Boolean> closed() {
    return closed;
  }

  /** Postpones the deletion, for a process that uses the folder beyond the attempt's end. */
  public void keepUntil(CompletionStage<?> lastUse) {
    this.lastUse = lastUse;
  }

  /** Deletes the folder and its remaining contents. */
  @Override
  public void close() {
    closed.complete(true);
    CompletionStage<?> later = lastUse;
    if (later == null) {
      delete();
    } else {
      var _ = later.thenRunAsync(this::delete);
    }
  }

  private synchronized void delete() {
    if (folder != null && Files.exists(folder)) {
      Disk.deleteTree(folder);
    }
  }
}
