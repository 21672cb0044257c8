package io.grapevine.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * File operations that survive a power failure. A file is durable once both its content and its
 * directory entry have been synced.
 *
 * <p>A sync that fails throws a {@link DiskException}. The caller must then treat what it wrote as
 * lost, and write it again: Linux reports such an error once, and a second sync of the same data
 * succeeds even though nothing was written.
 */
public final class Disk {
  private static final Logger LOG = LoggerFactory.getLogger(Disk.class);
  private static final boolean IS_WINDOWS = OperatingSystem.WINDOWS.isCurrent();

  /**
   * Maximum delay between retries. The delay doubles up to this value, for a total of 1.3 seconds.
   */
  private static final long MAX_DELAY_MILLIS = 640;

  @FunctionalInterface
  private interface FileCall<T> {
    T call() throws IOException;
  }

  private Disk() {}

  /**
   * Renames a file atomically, replacing any existing target. On Windows, it retries briefly if
   * another program has either file open.
   */
  private static void rename(Path from, Path to) throws IOException {
    Path _ = retryIfInUse(() -> Files.move(from, to, ATOMIC_MOVE));
  }

  /**
   * Whether a call may have failed only because another program has the file open, which happens
   * only on Windows. Java reports a sharing violation as a plain {@link FileSystemException}.
   */
  private static boolean mayBeInUse(IOException failure) {
    return IS_WINDOWS
        && (failure instanceof AccessDeniedException
            || failure.getClass() == FileSystemException.class);
  }

  /**
   * Retries a call after a sharing violation on Windows, where virus scanners and the search
   * indexer briefly open each new file.
   */
  private static <T> T retryIfInUse(FileCall<T> call) throws IOException {
    for (long delayMillis = 10; ; delayMillis *= 2) {
      try {
        return call.call();
      } catch (IOException failed) {
        if (!mayBeInUse(failed) || delayMillis > MAX_DELAY_MILLIS) {
          throw failed;
        }
        LockSupport.parkNanos(delayMillis * 1_000_000);
      }
    }
  }

  /** Fsyncs the content of a file or the entries of a directory. */
  public static void sync(Path path) throws IOException {
    boolean isDirectory = Files.isDirectory(path);
    if (isDirectory && IS_WINDOWS) {
      return; // Java cannot open a directory on Windows.
    }
    try (FileChannel channel =
        retryIfInUse(() -> FileChannel.open(path, IS_WINDOWS ? WRITE : READ))) {
      channel.force(true);
    } catch (FileSystemException | ClosedByInterruptException notSynced) {
      throw notSynced;
    } catch (IOException failed) {
      // Some network file systems cannot fsync a directory, and return EINVAL.
      if (!isDirectory || !"Invalid argument".equals(failed.getMessage())) {
        throw new DiskException(path, failed);
      }
    }
  }

  /**
   * Replaces a small file atomically and durably. After a power failure, the file has either its
   * old or its new content. The directory must exist.
   */
  public static void replace(Path file, byte[] content) throws IOException {
    Path draft =
        file.resolveSibling(
            ".grapevine-" + Long.toHexString(ThreadLocalRandom.current().nextLong()));
    try {
      sync(Files.write(draft, content, CREATE_NEW, WRITE));
      rename(draft, file);
    } finally {
      Files.deleteIfExists(draft);
    }
    sync(parent(file));
  }

  /** Durably creates a directory and any missing parents, and returns the directory. */
  public static Path createDirectories(Path directory, FileAttribute<?>... attributes)
      throws IOException {
    List<Path> changed = new ArrayList<>();
    for (Path at = directory.toAbsolutePath();
        at.getParent() != null && !Files.isDirectory(at);
        at = parent(at)) {
      changed.add(parent(at));
    }
    if (!changed.isEmpty()) {
      Files.createDirectories(directory, attributes);
      for (Path parent : changed) {
        sync(parent);
      }
    }
    return directory;
  }

  /**
   * Deletes a file or directory recursively, and logs any failure. Does not follow symlinks. Also
   * deletes read-only directories, which extracted archives often contain.
   */
  static void deleteTree(Path path) {
    try {
      if (Files.isDirectory(path, NOFOLLOW_LINKS)) {
        if (PlainFile.isOnUnix(path)
            && !(Files.isReadable(path) && Files.isWritable(path) && Files.isExecutable(path))) {
          Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwx------"));
        }
        try (DirectoryStream<Path> children = Files.newDirectoryStream(path)) {
          children.forEach(Disk::deleteTree);
        }
      }
      Files.delete(path);
    } catch (IOException | DirectoryIteratorException failed) {
      if (Files.exists(path, NOFOLLOW_LINKS)) {
        LOG.warn("{} cannot be deleted: {}", path, failed.toString());
      }
    }
  }

  /** The absolute path of the parent directory. The root is its own parent. */
  private static Path parent(Path path) {
    Path absolute = path.toAbsolutePath();
    return Objects.requireNonNullElse(absolute.getParent(), absolute);
  }
}
