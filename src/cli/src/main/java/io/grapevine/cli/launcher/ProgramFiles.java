package io.grapevine.cli.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import io.grapevine.coordination.machine.Disk;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Writes and deletes the files of an installation. A file is replaced by a rename, so a process
 * that has it open goes on with the old one.
 */
public final class ProgramFiles {
  private static final String PLAIN = "rw-r--r--";

  private ProgramFiles() {}

  /** A text file of the jar's folder {@code io/grapevine/cli}, with line feeds as line ends. */
  static String resource(String name) throws IOException {
    try (InputStream file = ProgramFiles.class.getResourceAsStream("/io/grapevine/cli/" + name)) {
      return new String(Objects.requireNonNull(file).readAllBytes(), UTF_8).replace("\r\n", "\n");
    }
  }

  static void copy(Path source, Path file) throws IOException {
    try (InputStream content = Files.newInputStream(source)) {
      replace(file, content, PLAIN);
    }
  }

  static void write(Path file, byte[] content) throws IOException {
    replace(file, new ByteArrayInputStream(content), PLAIN);
  }

  static void writeScript(Path file, String text) throws IOException {
    replace(file, new ByteArrayInputStream(text.getBytes(UTF_8)), "rwxr-xr-x");
  }

  private static void replace(Path file, InputStream content, String mode) throws IOException {
    Files.createDirectories(Objects.requireNonNull(file.getParent()));
    Path fresh = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(fresh);
    Files.copy(content, fresh);
    Disk.sync(fresh);
    Files.setPosixFilePermissions(fresh, PosixFilePermissions.fromString(mode));
    Files.move(fresh, file, ATOMIC_MOVE);
  }

  /** The entries of a folder whose names match a glob. */
  public static List<Path> list(Path folder, String glob) throws IOException {
    List<Path> entries = new ArrayList<>();
    try (DirectoryStream<Path> found = Files.newDirectoryStream(folder, glob)) {
      found.forEach(entries::add);
    }
    return entries;
  }

  /**
   * Deletes as much of a file or a folder as it can, and follows no symlink.
   *
   * @return whether it is gone
   */
  public static boolean delete(Path path) {
    try {
      if (Files.isDirectory(path, NOFOLLOW_LINKS)) {
        // A workspace may have read-only directories, such as those of Go's modules.
        path.toFile().setWritable(true);
        list(path, "*").forEach(ProgramFiles::delete);
      }
      Files.deleteIfExists(path);
      return true;
    } catch (IOException denied) {
      return false;
    }
  }
}
