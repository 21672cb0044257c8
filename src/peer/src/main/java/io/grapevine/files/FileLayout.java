package io.grapevine.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.FileEntry;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Chooses the paths for the files of a payload or result. They are placed together in a new folder,
 * because tools expect an index or a segment next to their input file. A duplicate name starts
 * another folder, which also receives all subsequent files. This keeps the segments of two
 * playlists apart, and files with the same name sort in their original order. Not thread-safe.
 *
 * <pre>
 * files-4711/video.m3u8
 * files-4711/part.ts
 * files-4711_000002/video.m3u8
 * files-4711_000002/part.ts
 * </pre>
 */
public final class FileLayout {
  private final Path first;
  private final Set<String> taken = new HashSet<>();
  private Path folder;
  private int folders = 1;

  FileLayout(Path parent) throws IOException {
    first = Files.createTempDirectory(parent, "files-").toAbsolutePath();
    folder = first;
  }

  /**
   * Copies files into new folders under {@code parent}, and returns their absolute paths in order.
   */
  public static List<Path> save(List<FileEntry> files, Path parent) throws IOException {
    FileLayout layout = new FileLayout(parent);
    List<Path> paths = new ArrayList<>();
    for (FileEntry file : files) {
      paths.add(PlainFile.copy(file.blob(), layout.newPath(file.name())).path());
    }
    return paths;
  }

  /** Returns an unused path with this {@linkplain FileEntry#baseName base name}. */
  Path newPath(String name) throws IOException {
    String key = normalizedName(name);
    if (taken.contains(key)) {
      taken.clear();
      // Files.copy on a directory creates an empty directory with the same restrictive permissions.
      folder = Files.copy(first, Path.of(String.format(Locale.ROOT, "%s_%06d", first, ++folders)));
    }
    taken.add(key);
    try {
      return folder.resolve(name);
    } catch (InvalidPathException _) {
      // In the C locale, which many containers use, a non-ASCII path can only be built from a URI.
      return Path.of(
          URI.create(
              folder.toUri() + HexFormat.of().withPrefix("%").formatHex(name.getBytes(UTF_8))));
    }
  }

  /**
   * Normalizes a file name for comparison, because some file systems ignore case and Unicode
   * normalization.
   */
  public static String normalizedName(String name) {
    return Normalizer.normalize(name, Normalizer.Form.NFC).toLowerCase(Locale.ROOT);
  }
}
