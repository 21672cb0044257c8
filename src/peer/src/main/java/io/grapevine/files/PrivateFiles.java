package io.grapevine.files;

import static java.nio.file.attribute.PosixFilePermission.GROUP_WRITE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_WRITE;

import io.grapevine.libp2p.identity.OwnerAcl;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.Objects;

/**
 * Creates files and directories that other users of the machine cannot read, and rejects existing
 * ones that other users may have planted. Files owned by root are trusted, because container
 * volumes are owned by root. On Windows, new files get an {@link OwnerAcl}, and existing ones are
 * not checked.
 */
public final class PrivateFiles {
  private static final String ROOT = "root";

  private PrivateFiles() {}

  /**
   * Creates a directory and its parents with mode 700, durably. Existing ones keep their mode.
   *
   * @throws UnsafeFileException if the directory or an entry belongs to another user, or other
   *     users may write to it
   * @throws IOException if the directory cannot be created
   */
  public static void createDirectories(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      Disk.createDirectories(directory, mode(directory, "rwx------"));
      OwnerAcl.apply(directory);
    }
    if (!isPosix(directory)) {
      return;
    }
    PosixFileAttributes own = ofNewFile();
    requireTrusted(directory, own);
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        requireTrusted(entry, own);
      }
    }
  }

  /** Creates an empty file with mode 600, durably. */
  public static void createFile(Path file) throws IOException {
    OwnerAcl.apply(Files.createFile(file, fileMode(file)));
    Disk.sync(file);
    Disk.sync(Objects.requireNonNull(file.toAbsolutePath().getParent()));
  }

  /** Creates the parent directory of a file with {@link #createDirectories}. */
  public static void createDirectoryOf(Path file) throws IOException {
    Path absolute = file.toAbsolutePath();
    createDirectories(Objects.requireNonNullElse(absolute.getParent(), absolute));
  }

  /**
   * Checks that other users cannot have tampered with a file.
   *
   * @throws UnsafeFileException if it belongs to another user, or other users may write to it
   */
  public static void requireTrusted(Path file) throws IOException {
    if (isPosix(file)) {
      requireTrusted(file, ofNewFile());
    }
  }

  /**
   * Checks that a key file is not world-readable. Group access is allowed.
   *
   * @throws UnsafeFileException if all users may read it
   */
  public static void requireSecret(Path file) throws IOException {
    if (isPosix(file) && Files.getPosixFilePermissions(file).contains(OTHERS_READ)) {
      throw new UnsafeFileException(
          "All users may read the key in %s. Remove the file to get a new key.".formatted(file));
    }
  }

  /**
   * @param own the attributes of a file that this process created
   */
  private static void requireTrusted(Path path, PosixFileAttributes own) throws IOException {
    PosixFileAttributes found;
    try {
      requireOwner(path, Files.getOwner(path, LinkOption.NOFOLLOW_LINKS), own);
      found = Files.readAttributes(path, PosixFileAttributes.class);
    } catch (NoSuchFileException removed) {
      return;
    }
    requireOwner(path, found.owner(), own);
    boolean isShared =
        found.permissions().contains(OTHERS_WRITE)
            || (found.permissions().contains(GROUP_WRITE) && !found.group().equals(own.group()));
    // Allow a writable directory owned by root, because Kubernetes mounts volumes that way, with
    // mode 777.
    boolean isVolume = found.isDirectory() && !found.owner().equals(own.owner());
    if (isShared && !isVolume) {
      throw new UnsafeFileException(
          "Other users may write to %s. Check its content, and run: chmod go-w %<s"
              .formatted(path.toAbsolutePath()));
    }
  }

  private static void requireOwner(Path path, UserPrincipal owner, PosixFileAttributes own)
      throws UnsafeFileException {
    if (!owner.equals(own.owner()) && !owner.getName().equals(ROOT)) {
      throw new UnsafeFileException(
          ("%s belongs to the user %s, not to %s. Run Grapevine as that user or in another"
                  + " directory. If you trust the content, change its owner with chown.")
              .formatted(path.toAbsolutePath(), owner.getName(), own.owner().getName()));
    }
  }

  /**
   * Returns the attributes of a new temporary file, because Java has no portable way to get the
   * user and group of the process.
   */
  private static PosixFileAttributes ofNewFile() throws IOException {
    Path file = Files.createTempFile("grapevine-", "");
    try {
      return Files.readAttributes(file, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    } finally {
      Files.deleteIfExists(file);
    }
  }

  private static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  /** The attributes of a new file with mode 600. */
  public static FileAttribute<?>[] fileMode(Path file) {
    return mode(file, "rw-------");
  }

  private static FileAttribute<?>[] mode(Path path, String permissions) {
    return isPosix(path)
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        }
        : new FileAttribute<?>[0];
  }
}
