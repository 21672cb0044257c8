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

/** Reads the files of the application, which are copied only if the store lacks them. */
public final class ForeignFile {
  /**
   * The latest large files by path and version, so that one that many jobs share is hashed once.
   */
  private static final Map<List<Object>, PlainFile> HASHED =
      Collections.synchronizedMap(new BoundedMap<>(64));

  private ForeignFile() {}

  /**
   * Hashes a regular file where it is. Reading the blob fails if the file has changed since.
   *
   * @throws IOException with the file's path, if it is no readable file or is still being written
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
