package io.grapevine.run.folder;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The walk over a folder, with one {@code stat} for each entry. The requester uses it to choose
 * what to send, and the worker to update its copy and to find what a command has changed. What an
 * entry means is up to the {@link Visitor}.
 *
 * <p>The walk never follows a symlink, even if a command swaps a folder for one meanwhile. An
 * interrupt ends it with an {@link java.io.InterruptedIOException}, even if a system call hangs.
 */
public final class FolderScan {
  /** Why an entry is skipped that the system refuses to read. */
  public static final String UNREADABLE = "cannot be read";

  /** The reason for a folder whose names would take too much memory. */
  public static final String TOO_MANY = "has too many files";

  // These leave room in a tree for a folder around all entries.
  private static final int PATH_LENGTH_MAX = Tree.PATH_LENGTH_MAX - 256;
  private static final int DEPTH_MAX = 100;

  private static final int NAMES_MAX = 2 * Tree.ENTRIES_MAX;

  /**
   * An entry that is at {@code place} below {@code root}, and belongs at {@code path} in a tree.
   *
   * @param target the text of a symlink; null for anything else
   */
  public record Found(
      String path, Path root, String place, FileStamp stamp, @Nullable String target) {
    /** Its bytes when it was found. */
    public long size() {
      return stamp.size();
    }

    /** Where it is on this machine. */
    public Path file() throws IOException {
      return root.resolve(FileNames.toPath(place));
    }
  }

  /** Sees the entries, each folder before its content. Only one thread calls it at a time. */
  @FunctionalInterface
  public interface Visitor {
    /** Sees an entry below the root. For a folder, it returns whether to open it. */
    boolean visit(Found entry) throws IOException;

    /**
     * Sees the names in a folder that was opened, or in the root, whose path is empty.
     *
     * @return the visitor for these entries, or null to pass them over
     */
    default @Nullable Visitor enter(Found folder, Set<String> names) throws IOException {
      return this;
    }

    /** Hears that one of the paths at which the walk begins does not exist. */
    default void missing(String path) throws IOException {}

    /** Hears why an entry or its content was not visited, in words such as "cannot be read". */
    default void skipped(String path, String reason) {}
  }

  private final Path root;

  private FolderScan(Path root) {
    this.root = root;
  }

  /**
   * Visits all that is at and below some paths.
   *
   * @param paths relative to the root, for which the empty one stands; none is below another
   * @throws IOException if the root cannot be read, or if the visitor fails for a reason that is
   *     not the fault of one entry
   */
  public static void walk(Path root, List<String> paths, Visitor visitor) throws IOException {
    FolderScan scan = new FolderScan(root);
    Parallel.forAll(
        paths,
        _ -> {
          for (String path : paths) {
            scan.begin(path, visitor);
          }
        });
  }

  private void begin(String path, Visitor visitor) throws IOException {
    if (path.isEmpty()) {
      try (OpenFolder top = OpenFolder.of(root, "")) {
        FileStamp stamp = Objects.requireNonNull(FileStamp.of(root));
        visitContent(top, new Found("", root, "", stamp, null), 0, visitor);
      }
      return;
    }
    try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(path))) {
      if (!visit(folder, path, path.split("/", -1).length, visitor)) {
        visitor.missing(path);
      }
    } catch (FileSystemException _) {
      // A folder above the path is gone, so the path is covered by whatever names that folder.
    }
  }

  private void visitContent(OpenFolder folder, Found self, int depth, Visitor outer)
      throws IOException {
    Set<String> names = folder.names(NAMES_MAX + 1);
    if (names.size() > NAMES_MAX) {
      outer.skipped(self.path(), TOO_MANY);
      return;
    }
    Visitor visitor = outer.enter(self, names);
    if (visitor != null) {
      for (String name : names) {
        visit(folder, FileNames.join(self.path(), name), depth + 1, visitor);
      }
    }
  }

  /** Returns false if there is no such entry. */
  private boolean visit(OpenFolder folder, String path, int depth, Visitor visitor)
      throws IOException {
    Parallel.checkInterrupt();
    if (depth > DEPTH_MAX || FileNames.length(path) > PATH_LENGTH_MAX) {
      visitor.skipped(path, "is nested too deeply");
      return true;
    }
    String name = FileNames.name(path);
    try {
      FileStamp stamp = folder.stamp(name);
      if (stamp == null) {
        return false;
      }
      String target = stamp.type() == Tree.Type.LINK ? folder.target(name) : null;
      Found entry = new Found(path, root, path, stamp, target);
      if (visitor.visit(entry) && stamp.isFolder()) {
        try (OpenFolder inner = folder.enter(name)) {
          visitContent(inner, entry, depth, visitor);
        }
      }
    } catch (FileSystemException | IllegalArgumentException unreadable) {
      visitor.skipped(path, UNREADABLE);
    }
    return true;
  }
}
