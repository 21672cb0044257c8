package io.grapevine.run.workspace;

import io.grapevine.run.folder.FileStamp;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * The size of the files at and below a path. A file with several names there counts once.
 *
 * @param bytes of all files
 * @param exclusiveBytes of those without a name elsewhere, which deleting the path would free
 */
public record DiskUsage(long bytes, long exclusiveBytes) {
  private static final int DEPTH_MAX = 100;

  /** Walks without following a symlink. What cannot be read counts as empty. */
  public static DiskUsage of(Path path) {
    Walk walk = new Walk();
    walk.add(path, 0);
    return new DiskUsage(walk.bytes, walk.exclusiveBytes);
  }

  private static final class Walk {
    final Map<Long, Integer> namesByInode = new HashMap<>();
    long bytes;
    long exclusiveBytes;

    void add(Path path, int depth) {
      try {
        FileStamp stamp = FileStamp.of(path);
        if (stamp != null && stamp.isFile()) {
          int names = stamp.links() == 1 ? 1 : namesByInode.merge(stamp.inode(), 1, Integer::sum);
          bytes += names == 1 ? stamp.size() : 0;
          exclusiveBytes += names == stamp.links() ? stamp.size() : 0;
        } else if (stamp != null && stamp.isFolder() && depth < DEPTH_MAX) {
          try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
            entries.forEach(entry -> add(entry, depth + 1));
          }
        }
      } catch (IOException | DirectoryIteratorException unreadable) {
        // The size is only an estimate.
      }
    }
  }
}
