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
 * Chooses the paths for the files of one value. They lie side by side in a new folder, because
 * tools look for an index or a segment beside their input. A name that is taken begins a further
 * folder, which also gets the files after it. So the segments of two playlists stay apart, and
 * files of one name sort in their original order. Not thread-safe.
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

  /** Copies files into new folders within this one, and returns their absolute paths in order. */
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
    String key = folded(name);
    if (taken.contains(key)) {
      taken.clear();
      // A copy of a folder is empty, and as private as the original.
      folder = Files.copy(first, Path.of(String.format(Locale.ROOT, "%s_%06d", first, ++folders)));
    }
    taken.add(key);
    try {
      return folder.resolve(name);
    } catch (InvalidPathException _) {
      // In the locale C, which containers often have, only a URI can name a file beyond ASCII.
      return Path.of(
          URI.create(
              folder.toUri() + HexFormat.of().withPrefix("%").formatHex(name.getBytes(UTF_8))));
    }
  }

  /**
   * Returns a form in which two names are equal if a file system may take them for the same. Some
   * ignore case and Unicode normalization.
   */
  public static String folded(String name) {
    return Normalizer.normalize(name, Normalizer.Form.NFC).toLowerCase(Locale.ROOT);
  }
}
