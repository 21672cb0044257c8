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
 * Missing directories are created for their owner only.
 */
public final class SecretFile {
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rw-------");

  private static final Set<PosixFilePermission> DIRECTORY =
      PosixFilePermissions.fromString("rwx------");

  private SecretFile() {}

  /** Writes a file unless there is one. Of several processes that do it at once, one wins. */
  public static void createIfAbsent(Path file, byte[] content) throws IOException {
    List<Path> directories = directoriesToSync(file);
    Path draft = draft(file, content);
    try {
      publish(draft, file);
    } catch (FileAlreadyExistsException faster) {
      // The file of the other process counts.
    } finally {
      Files.deleteIfExists(draft);
    }
    sync(directories);
  }

  /** Writes a file in place of the one that is there. */
  public static void replace(Path file, byte[] content) throws IOException {
    List<Path> directories = directoriesToSync(file);
    Path draft = draft(file, content);
    try {
      rename(draft, file);
    } finally {
      Files.deleteIfExists(draft);
    }
    sync(directories);
  }

  /** Windows refuses while another program reads the old file, so it gets a second for that. */
  private static void rename(Path draft, Path file) throws IOException {
    for (int triesLeft = isPosix(file) ? 0 : 20; ; triesLeft--) {
      try {
        Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
        return;
      } catch (FileSystemException inUse) {
        if (triesLeft == 0) {
          throw inUse;
        }
        LockSupport.parkNanos(50_000_000);
      }
    }
  }

  /** The directories that get a new entry: that of the file, and those above missing ones. */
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
        // Some network file systems have no sync of a directory, and answer EINVAL.
        if (!"Invalid argument".equals(failed.getMessage())) {
          throw failed;
        }
      }
    }
  }

  private static Path draft(Path file, byte[] content) throws IOException {
    Path parent = file.toAbsolutePath().getParent();
    if (parent == null) {
      throw new IOException(file + " is a directory");
    }
    Path draft =
        Files.createTempFile(
            Files.createDirectories(parent, mode(parent, DIRECTORY)),
            ".key-",
            ".draft",
            mode(parent, OWNER_ONLY));
    try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.WRITE)) {
      OwnerAcl.apply(draft);
      ByteBuffer bytes = ByteBuffer.wrap(content);
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    } catch (IOException failed) {
      Files.deleteIfExists(draft);
      throw failed;
    }
    return draft;
  }

  /** Without hard links, two processes in the same instant may still collide. */
  private static void publish(Path draft, Path file) throws IOException {
    try {
      Files.createLink(file, draft);
    } catch (UnsupportedOperationException | FileSystemException noLink) {
      // It fails, too, if the file exists.
      Files.move(draft, file);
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
