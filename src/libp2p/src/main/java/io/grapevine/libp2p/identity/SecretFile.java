package io.grapevine.libp2p.identity;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Writes files that only their owner can read. A write is atomic, and durable when it returns.
 * Missing directories are created with owner-only permissions.
 */
public final class SecretFile {
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rw-------");

  private static final Set<PosixFilePermission> DIRECTORY =
      PosixFilePermissions.fromString("rwx------");

  private SecretFile() {}

  /**
   * Creates the file unless it exists. If several processes race to create it, exactly one
   * succeeds.
   */
  public static void createIfAbsent(Path file, byte[] content) throws IOException {
    List<Path> directories = directoriesToSync(file);
    Path temp = writeTempFile(file, content);
    try {
      publish(temp, file);
    } catch (FileAlreadyExistsException faster) {
      // Another process created the file first, so keep its version.
    } finally {
      Files.deleteIfExists(temp);
    }
    sync(directories);
  }

  /** Writes the file, atomically replacing any existing one. */
  public static void replace(Path file, byte[] content) throws IOException {
    List<Path> directories = directoriesToSync(file);
    Path temp = writeTempFile(file, content);
    try {
      rename(temp, file);
    } finally {
      Files.deleteIfExists(temp);
    }
    sync(directories);
  }

  /**
   * Renames atomically. On Windows this fails while another program has the target open, so it is
   * retried for one second.
   */
  private static void rename(Path temp, Path file) throws IOException {
    for (int triesLeft = isPosix(file) ? 0 : 20; ; triesLeft--) {
      try {
        Files.move(temp, file, StandardCopyOption.ATOMIC_MOVE);
        return;
      } catch (FileSystemException inUse) {
        if (triesLeft == 0) {
          throw inUse;
        }
        LockSupport.parkNanos(50_000_000);
      }
    }
  }

  /**
   * Returns the directories that need an fsync because they will gain an entry: the file's parent,
   * and the parent of each missing directory.
   */
  private static List<Path> directoriesToSync(Path file) {
    List<Path> directories = new ArrayList<>();
    for (Path at = file.toAbsolutePath().getParent(); at != null; at = at.getParent()) {
      directories.add(at);
      if (Files.isDirectory(at)) {
        break;
      }
    }
    // On Windows, Java cannot open a directory.
    return isPosix(file) ? directories : List.of();
  }

  private static void sync(List<Path> directories) throws IOException {
    for (Path directory : directories) {
      try (FileChannel channel = FileChannel.open(directory)) {
        channel.force(true);
      } catch (IOException failed) {
        // Some network file systems cannot fsync a directory and return EINVAL.
        if (!"Invalid argument".equals(failed.getMessage())) {
          throw failed;
        }
      }
    }
  }

  private static Path writeTempFile(Path file, byte[] content) throws IOException {
    Path parent = file.toAbsolutePath().getParent();
    if (parent == null) {
      throw new IOException(file + " is a directory");
    }
    Path temp =
        Files.createTempFile(
            Files.createDirectories(parent, mode(parent, DIRECTORY)),
            ".key-",
            ".draft",
            mode(parent, OWNER_ONLY));
    try (FileChannel channel = FileChannel.open(temp, StandardOpenOption.WRITE)) {
      OwnerAcl.apply(temp);
      ByteBuffer bytes = ByteBuffer.wrap(content);
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    } catch (IOException failed) {
      Files.deleteIfExists(temp);
      throw failed;
    }
    return temp;
  }

  /**
   * Gives the temporary file its final name, and fails if that exists. A hard link makes this
   * atomic; the fallback without hard links has a small race.
   */
  private static void publish(Path temp, Path file) throws IOException {
    try {
      Files.createLink(file, temp);
    } catch (UnsupportedOperationException | FileSystemException noLink) {
      // Like createLink, this fails if the file exists.
      Files.move(temp, file);
    }
  }

  private static FileAttribute<?>[] mode(Path file, Set<PosixFilePermission> permissions) {
    return isPosix(file)
        ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(permissions)}
        : new FileAttribute<?>[0];
  }

  static boolean isPosix(Path file) {
    return file.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
