package io.grapevine.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates temporary folders that last as long as this process. They share a private root, in which
 * the process locks a file. A process that is killed cannot delete its root, so the next process
 * deletes all of the same user's roots that are no longer locked.
 */
public final class TemporaryFolders {
  private static final String PREFIX = "grapevine-process-";
  private static final String LOCK = "lock";

  /**
   * The locked channels. They stay open, because closing any channel to a file releases this
   * process's lock on it.
   */
  private static final List<FileChannel> LOCKED = new ArrayList<>();

  private static @Nullable Path root;
  private static int count;

  private TemporaryFolders() {}

  /**
   * Returns the parent directory for short-lived folders, which callers create and delete
   * themselves.
   */
  public static synchronized Path root() throws IOException {
    if (root == null || Files.notExists(root)) {
      root = createRoot(Path.of(System.getProperty("java.io.tmpdir")));
    }
    return root;
  }

  /** Creates an empty folder. */
  public static synchronized Path create() throws IOException {
    Path folder = root().resolve(Integer.toString(++count));
    PrivateFiles.createDirectories(folder);
    folder.toFile().deleteOnExit();
    return folder;
  }

  /**
   * Returns a path for a new folder without creating it. Does not throw if the temp directory is
   * unwritable; only using the path fails then.
   */
  public static synchronized Path newPath() {
    try {
      return root().resolve(Integer.toString(++count));
    } catch (IOException _) {
      return Path.of(System.getProperty("java.io.tmpdir"), PREFIX + UUID.randomUUID());
    }
  }

  static synchronized Path createRoot(Path parent) throws IOException {
    Path own = Files.createTempDirectory(parent, PREFIX);
    own.toFile().deleteOnExit();
    // Other shutdown hooks may still be using the files, so only mark them here. Deletion by
    // deleteOnExit happens after all hooks have finished.
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> tree(own).forEach(it -> it.toFile().deleteOnExit())));
    try (DirectoryStream<Path> roots = Files.newDirectoryStream(parent, PREFIX + "*")) {
      roots.forEach(other -> deleteIfAbandoned(other, own));
      lock(own);
    } catch (IOException _) {
      // The folder is usable without a lock, but is then not cleaned up if this process is killed.
    }
    return own;
  }

  /**
   * Creates the lock file under a temporary name and renames it once locked, so that no other
   * process sees it unlocked.
   */
  private static void lock(Path own) throws IOException {
    Path file = own.resolve(LOCK + ".new");
    FileChannel channel = FileChannel.open(file, CREATE_NEW, WRITE);
    LOCKED.add(channel);
    channel.lock();
    Files.move(file, own.resolve(LOCK));
  }

  private static void deleteIfAbandoned(Path other, Path own) {
    try {
      if (Files.getOwner(other, NOFOLLOW_LINKS).equals(Files.getOwner(own))
          && !isLocked(other.resolve(LOCK))) {
        tree(other).reversed().forEach(it -> it.toFile().delete());
      }
    } catch (IOException _) {
      // Another process is creating or deleting the folder concurrently.
    }
  }

  private static boolean isLocked(Path file) throws IOException {
    FileChannel channel = FileChannel.open(file, WRITE);
    try {
      boolean isLocked = channel.tryLock() == null;
      channel.close();
      return isLocked;
    } catch (OverlappingFileLockException heldInAnotherClassLoader) {
      LOCKED.add(channel);
      return true;
    }
  }

  /** Lists a directory tree with parents before their children. Does not follow symlinks. */
  private static List<Path> tree(Path folder) {
    try (Stream<Path> paths = Files.walk(folder)) {
      return paths.toList();
    } catch (IOException | UncheckedIOException changed) {
      return List.of();
    }
  }
}
