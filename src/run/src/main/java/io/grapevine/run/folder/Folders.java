package io.grapevine.run.folder;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.coordination.machine.DiskFullException;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;

/** What both ends of a run do with whole folders, and with sets of paths. */
public final class Folders {
  private Folders() {}

  /** Deletes a folder, whatever its depth and its permissions. It stops at a mount point. */
  public static void delete(Path root) throws IOException {
    if (Files.exists(root)) {
      OpenFolder.makeUsable(root);
      Parallel.forEach(
          List.of(root),
          _ -> {
            try (OpenFolder folder = OpenFolder.of(root.toAbsolutePath(), "")) {
              folder.forEachName(folder::delete);
            }
          });
      Disk.delete(root);
    }
  }

  /** Deletes a folder of any depth and with any permissions. It stops at a mount point. */
  public static void deleteOrWarn(Path folder) {
    try {
      try {
        delete(folder);
      } catch (IOException changed) {
        // The count of a short command's input may be written just now.
        delete(folder);
      }
    } catch (IOException stuck) {
      LoggerFactory.getLogger(Folders.class)
          .warn("{} cannot be removed. Delete it by hand.", folder);
    }
  }

  /** The entries of a folder; empty if it cannot be read. */
  public static List<File> list(Path folder) {
    return List.of(Objects.requireNonNullElse(folder.toFile().listFiles(), new File[0]));
  }

  /**
   * Checks that the disk of a folder has room for so many more bytes.
   *
   * @throws DiskFullException if it has not
   */
  public static void requireRoom(Path root, long bytes) throws IOException {
    long free = root.toFile().getUsableSpace();
    // Room for the peer's database. Small results still reach a disk that is nearly full.
    long needed = bytes + Math.min(bytes, BlockStore.RESERVE);
    if (needed > free) {
      throw new DiskFullException(root, needed, free);
    }
  }

  /** Whether one of the folders above a path is in a set. The empty path is above all others. */
  public static boolean isBelow(String path, Set<String> folders) {
    for (String above = path; !above.isEmpty() && !folders.isEmpty(); ) {
      above = FileNames.parent(above);
      if (folders.contains(above)) {
        return true;
      }
    }
    return false;
  }

  /** Whether a path or one of the folders above it is in a set. */
  public static boolean isAtOrBelow(String path, Set<String> paths) {
    return paths.contains(path) || isBelow(path, paths);
  }

  /** The paths that are not below another one, sorted. */
  public static List<String> topmost(Set<String> paths) {
    return paths.stream().filter(path -> !isBelow(path, paths)).sorted().toList();
  }

  /**
   * A set of paths in the form of a tree, so that it can travel and be stored as one. Each path is
   * a symlink, which sets it apart from the folders above it. The same paths and secret give the
   * same id.
   *
   * @param paths none is below another
   */
  public static Tree asTree(Collection<String> paths, byte[] secret) {
    return Tree.of(paths.stream().map(path -> Tree.Entry.link(path, ".")).toList(), secret);
  }

  /** The inverse of {@link #asTree}. */
  public static Set<String> pathsOf(Tree tree) {
    return tree.entries().stream()
        .filter(entry -> entry.target() != null)
        .map(Tree.Entry::path)
        .collect(Collectors.toSet());
  }
}
