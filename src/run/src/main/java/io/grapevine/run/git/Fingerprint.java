package io.grapevine.run.git;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.files.FileNames;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Tells whether files have changed, with one {@code stat} for each and without starting git. */
final class Fingerprint {
  private Fingerprint() {}

  /** A digest of the size, times and inode of these files, and of those below these directories. */
  static String of(Collection<Path> paths) throws IOException {
    StringBuilder stamps = new StringBuilder();
    for (Path path : paths) {
      add(path, stamps);
    }
    return Digest.of(FileNames.toBytes(stamps.toString())).hex();
  }

  private static void add(Path path, StringBuilder stamps) throws IOException {
    try {
      if (Files.isDirectory(path, NOFOLLOW_LINKS)) {
        try (Stream<Path> children = Files.list(path)) {
          for (Path child : children.sorted().toList()) {
            add(child, stamps);
          }
        }
      } else {
        Map<String, Object> stamp =
            Files.readAttributes(path, "unix:size,lastModifiedTime,ctime,ino");
        stamps.append(path).append(new TreeMap<>(stamp));
      }
    } catch (FileSystemException absent) {
      stamps.append('-');
    }
  }
}
