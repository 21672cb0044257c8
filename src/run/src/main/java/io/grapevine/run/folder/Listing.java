package io.grapevine.run.folder;

import io.grapevine.files.FileNames;
import io.grapevine.files.ImpossibleNameException;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a folder, found with one {@code stat} for each. A symlink is never followed: one
 * that stays inside is listed with a relative target, and one that leads out is left out.
 */
public final class Listing {
  // These leave room in a tree for a few more entries and a folder around all of them.
  public static final int ENTRIES_MAX = 200_000;
  private static final int ENCODED_SIZE_MAX = 28 << 20;
  private static final int PATH_LENGTH_MAX = Tree.PATH_LENGTH_MAX - 256;
  private static final int DEPTH_MAX = 100;

  /** The reason for a symlink that is left out. */
  public static final String LEADS_OUTSIDE = "is a link that leads outside";

  /** The reason for what is neither a file, a folder nor a symlink. */
  static final String SPECIAL =
      FileStamp.IS_UNIX ? "is a pipe, a socket or a device" : "is a junction or a socket";

  /** A file that is at {@code place} below {@code root}, and at {@code path} in the tree. */
  public record Found(String path, Path root, String place, FileStamp stamp) {
    /** Its bytes when it was listed. */
    public long size() {
      return stamp.size();
    }

    /** Whether it is executable, or the disk has no modes that could tell. */
    public boolean mayBeExecutable() {
      return !FileStamp.IS_UNIX || (stamp.mode() & 0100) != 0;
    }
  }

  /** Chooses among the entries of one folder, and reports by itself what it rejects. */
  interface Filter {
    /** Whether an entry is listed. For a folder, {@link #enter} has the last word. */
    boolean accepts(String path, String name, FileStamp stamp) throws IOException;

    /**
     * Returns the filter for the entries of a folder, or null to leave the folder out.
     *
     * @param path empty for the root
     * @param names of all its entries
     */
    @Nullable Filter enter(String path, Set<String> names) throws IOException;
  }

  private final Path root;
  private final List<Found> files = new ArrayList<>();
  private final List<Tree.Entry> others = new ArrayList<>();
  private final Map<String, String> leftOut = new TreeMap<>();
  private int count;
  private long encodedSize;

  private Listing(Path root) {
    this.root = root;
  }

  /**
   * Lists a folder. The walk stops at the limits, and the listing is not complete then.
   *
   * @param isLeftOut is asked for a folder before its content
   */
  public static Listing of(Path root, Predicate<String> isLeftOut) throws IOException {
    Listing listing = new Listing(root.toRealPath());
    return listing.walk(
        new Filter() {
          @Override
          public boolean accepts(String path, String name, FileStamp stamp) {
            boolean isRejected = isLeftOut.test(path);
            if (isRejected) {
              listing.leftOut.put(path, "");
            }
            return !isRejected;
          }

          @Override
          public Filter enter(String path, Set<String> names) {
            return this;
          }
        });
  }

  static Listing of(Path root, Filter filter) throws IOException {
    return new Listing(root.toRealPath()).walk(filter);
  }

  /** Lists one file, given by its real path, under the name that it has in the tree. */
  static Listing ofFile(Path file, String name) throws IOException {
    Listing listing = new Listing(Objects.requireNonNull(file.getParent()));
    FileStamp stamp = FileStamp.of(file);
    if (stamp != null) {
      listing.addFile(name, FileNames.of(listing.root.relativize(file)), stamp);
    }
    return listing;
  }

  /**
   * Returns this listing.
   *
   * @throws IOException if the walk has stopped at a limit
   */
  Listing requireComplete() throws IOException {
    if (!isComplete()) {
      throw new IOException(
          "%s has too many files: the limit is %d. Name their folders in %s, or pack them into an archive."
              .formatted(root, ENTRIES_MAX, FileRules.IGNORE_FILE));
    }
    return this;
  }

  /**
   * Returns a listing in which the files of further folders follow these files.
   *
   * @param folders by the path that each gets; its parent is listed, and the path itself is not
   */
  public Listing plus(Map<String, Path> folders) throws IOException {
    Listing all = new Listing(root);
    all.files.addAll(files);
    all.others.addAll(others);
    all.leftOut.putAll(leftOut);
    for (Map.Entry<String, Path> folder : folders.entrySet()) {
      String top = folder.getKey();
      Listing inner = of(folder.getValue(), (String _) -> false).requireComplete();
      all.others.add(Tree.Entry.folder(top));
      inner.others.forEach(entry -> all.others.add(entry.at(top + "/" + entry.path())));
      for (Found file : inner.files) {
        all.files.add(new Found(top + "/" + file.path(), file.root(), file.place(), file.stamp()));
      }
    }
    return all;
  }

  /** The size of each file in bytes, by its path. */
  public Map<String, Long> sizes() {
    Map<String, Long> sizes = new LinkedHashMap<>();
    files.forEach(file -> sizes.put(file.path(), file.stamp().size()));
    return sizes;
  }

  /** Bytes of all files. */
  public long size() {
    return files.stream().mapToLong(file -> file.stamp().size()).sum();
  }

  /** Why a path is left out, such as "cannot be read". The reason is empty if a rule said so. */
  public Map<String, String> leftOut() {
    return Collections.unmodifiableMap(leftOut);
  }

  public List<Found> files() {
    return files;
  }

  /** The folders and links. */
  public List<Tree.Entry> others() {
    return others;
  }

  public boolean isComplete() {
    return count <= ENTRIES_MAX && encodedSize <= ENCODED_SIZE_MAX;
  }

  private Listing walk(Filter filter) throws IOException {
    Parallel.forEach(
        List.of(root),
        _ -> {
          try (OpenFolder folder = OpenFolder.of(root, "")) {
            addContent(folder, "", 0, filter);
          }
        });
    return this;
  }

  /** Returns false if the filter leaves the folder out. */
  private boolean addContent(OpenFolder folder, String path, int depth, Filter outer)
      throws IOException {
    Set<String> names = new HashSet<>();
    try {
      folder.forEachName(
          name -> {
            if (names.add(name) && names.size() > ENTRIES_MAX) {
              throw new Full();
            }
          });
    } catch (Full full) {
      // These names are enough to pass the limit below.
    }
    Filter filter = outer.enter(path, names);
    if (filter == null) {
      return false;
    }
    String prefix = path.isEmpty() ? "" : path.concat("/");
    for (String name : names) {
      String child = prefix.concat(name);
      int length = FileNames.length(child);
      count++;
      encodedSize += length + 64;
      if (!isComplete()) {
        leftOut.put(path.isEmpty() ? "." : path, "has too many files");
        break;
      } else if (length > PATH_LENGTH_MAX || depth >= DEPTH_MAX) {
        leftOut.put(child, "is nested too deeply");
      } else {
        add(folder, child, name, depth, filter);
      }
    }
    return true;
  }

  private void add(OpenFolder folder, String path, String name, int depth, Filter filter)
      throws IOException {
    Parallel.checkInterrupt();
    try {
      FileStamp stamp = folder.stamp(name);
      if (stamp == null || !filter.accepts(path, name, stamp)) {
        return;
      }
      if (stamp.isFolder()) {
        Tree.Entry entry = Tree.Entry.folder(path, stamp.mode());
        try (OpenFolder inner = folder.enter(name)) {
          if (addContent(inner, path, depth + 1, filter)) {
            others.add(entry);
          }
        }
      } else if (stamp.type() == Tree.Type.LINK) {
        addLink(folder, path, name);
      } else if (FileNames.length(name) > 255) {
        leftOut.put(path, "has a name of more than 255 bytes");
      } else {
        addFile(path, path, stamp);
      }
    } catch (ImpossibleNameException ambiguous) {
      leftOut.put(path, "has a name that Windows reserves");
    } catch (FileSystemException | IllegalArgumentException unreadable) {
      leftOut.put(path, "cannot be read");
    }
  }

  private void addFile(String path, String place, FileStamp stamp) {
    if (!stamp.isFile()) {
      leftOut.put(path, SPECIAL);
    } else if (stamp.size() > BlobId.SIZE_MAX) {
      leftOut.put(path, "has more than 512 GiB");
    } else {
      files.add(new Found(path, root, place, stamp));
    }
  }

  private void addLink(OpenFolder folder, String path, String name) throws IOException {
    String target = targetInside(root, folder.path(), folder.target(name));
    if (target == null) {
      leftOut.put(path, LEADS_OUTSIDE);
    } else {
      encodedSize += FileNames.length(target);
      others.add(Tree.Entry.link(path, target));
    }
  }

  /** The target of a symlink in a folder as a tree has it; null if it leads out of the root. */
  static @Nullable String targetInside(Path root, Path folder, Path text) throws IOException {
    Path written = folder.resolve(text);
    Path target = written.normalize();
    // The text alone can mislead: "link/.." is not ".", and the root can have a second path.
    Path parent = written.getParent();
    if (parent != null
        && (!target.startsWith(root) || climbsLate(text))
        && Files.isDirectory(parent)) {
      target = parent.toRealPath().resolve(written.getFileName()).normalize();
    }
    if (!target.startsWith(root)) {
      return null;
    }
    String relative = FileNames.of(folder.relativize(target));
    return relative.isEmpty() ? "." : relative;
  }

  /** Whether a target has ".." after a name. */
  private static boolean climbsLate(Path target) {
    boolean hasName = false;
    for (Path step : target) {
      boolean climbs = step.toString().equals("..");
      if (climbs && hasName) {
        return true;
      }
      hasName |= !climbs;
    }
    return false;
  }

  /** Ends the reading of a folder's names. */
  private static final class Full extends IOException {
    private static final long serialVersionUID = 1;
  }
}
