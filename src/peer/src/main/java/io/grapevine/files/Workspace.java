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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folder of one attempt. It lays out the attempt's files and collects its results, for Python
 * tasks, commands and Java handlers alike. It is within the {@link FileFolder}, and thus on the
 * disk that the worker measures. Thread-safe.
 *
 * <p>A handler may do anything to its inputs, so they are copies, and never links into the cache or
 * the store. But most handlers only read them. So a large copy that a successful attempt has left
 * unchanged becomes a <em>spare copy</em>, and is renamed into the workspace of the next attempt of
 * that requester which needs it. For example, forty jobs that share a model on two slots cost two
 * copies. An attempt that has failed or was stopped leaves no spare copy, since its processes may
 * still be writing.
 *
 * <p>Results are collected in two steps, because a value may name one file several times, also
 * through a symlink. {@link #read} hashes each file where it is. Only when the handler has
 * returned, {@link #collect} moves the large files that nothing outside can reach, and copies the
 * others.
 */
public final class Workspace implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Workspace.class);

  private final FileFolder.Scope blobs;

  /**
   * The large files whose bytes were known when they were laid out or read, by their real paths.
   */
  private final Map<Path, Known> known = new HashMap<>();

  private @Nullable Path folder;
  private boolean isClosed;

  private record Known(PlainFile file, Map<String, Object> version, boolean isInput) {}

  /** A workspace costs nothing until its folder is needed. */
  public Workspace(FileFolder.Scope blobs) {
    this.blobs = blobs;
  }

  /** The real path of the folder, which is created at the first call. */
  public synchronized Path folder() throws IOException {
    if (isClosed) {
      throw new IOException("the attempt has ended, and its folder is deleted");
    }
    if (folder == null) {
      folder = blobs.newFolder().toRealPath();
    }
    return folder;
  }

  /**
   * Puts the files of one value into the workspace, as {@link FileLayout} describes.
   *
   * @return the absolute paths of the files, in order
   * @throws DiskFullException if they do not fit
   */
  public synchronized List<Path> layOut(List<FileEntry> files) throws IOException {
    if (files.isEmpty()) {
      return List.of();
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
    blobs.allowance().requireRoom(missing.values().stream().mapToLong(Blob::size).sum());
    for (Map.Entry<Path, Blob> each : missing.entrySet()) {
      remember(PlainFile.copy(each.getValue(), each.getKey()), true);
    }
    return paths;
  }

  private void remember(PlainFile file, boolean isInput) throws IOException {
    if (file.size() > Bytes.MAX_PIECE) {
      known.put(file.path(), new Known(file, PlainFile.version(file.path()), isInput));
    }
  }

  /**
   * Reads a file that the handler sends, from anywhere. An unchanged input is not hashed again.
   *
   * @throws IOException with the file's path, if it is no readable file or is still being written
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
   * Whether this is a regular file that has no name outside the workspace, and can be taken over.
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

  /** Deletes the folder with all that is left in it. */
  @Override
  public synchronized void close() {
    isClosed = true;
    if (folder != null) {
      Disk.deleteTree(folder);
    }
  }
}
