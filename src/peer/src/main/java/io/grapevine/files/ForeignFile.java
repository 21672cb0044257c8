package io.grapevine.files;

import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.limits.BoundedMap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * Reads application files in place, so that they are copied only if the store does not already have
 * them.
 */
public final class ForeignFile {
  /**
   * Caches the hashes of recent large files by path and version, so that a file shared by many jobs
   * is hashed only once.
   */
  private static final Map<List<Object>, PlainFile> HASHED =
      Collections.synchronizedMap(new BoundedMap<>(64));

  private ForeignFile() {}

  /**
   * Hashes a regular file in place. Reading the returned blob fails if the file has changed since.
   *
   * @throws IOException if the path is not a readable file, or the file is still being written
   */
  public static Blob read(Path path) throws IOException {
    if (!Files.isRegularFile(path) || Files.size(path) <= Bytes.MAX_PIECE) {
      return PlainFile.hash(path).blob();
    }
    List<Object> key = List.of(path.toAbsolutePath(), PlainFile.version(path));
    PlainFile known = HASHED.get(key);
    PlainFile file = known != null && known.isIntact() ? known : PlainFile.hash(path);
    HASHED.put(key, file);
    return file.blob();
  }
}
