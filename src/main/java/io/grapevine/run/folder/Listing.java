package io.grapevine.run.folder;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What is in a folder, found without reading a file. */
public final class Listing {
  // These leave room in a tree for a few more entries and a folder around all of them.
  public static final int ENTRIES_MAX = 200_000;
  private static final int ENCODED_SIZE_MAX = 28 << 20;
  private static final int PATH_LENGTH_MAX = Tree.PATH_LENGTH_MAX - 256;
  private static final int DEPTH_MAX = 100;

  /** A file that is at {@code place} below {@code root}, and at {@code path} in the tree. */
  public record Found(String path, Path root, String place, FileStamp stamp) {}

  /** The root, or a folder outside that a link leads to, and its path in the tree. */
  private record Base(Path root, String path) {
    String place(String inTree) {
      return path.isEmpty() ? inTree : inTree.substring(path.length() + 1);
    }
  }

  private final List<Found> files = new ArrayList<>();
  private final List<Tree.Entry> others = new ArrayList<>();
  private final Map<String, String> leftOut = new TreeMap<>();
  private final Deque<Path> entered = new ArrayDeque<>();
  private final Predicate<String> isLeftOut;
  private final boolean followsLinks;
  private int count;
  private long encodedSize;

  private Listing(Predicate<String> isLeftOut, boolean followsLinks) {
    this.isLeftOut = isLeftOut;
    this.followsLinks = followsLinks;
  }

  /** Stops at the limits, and is not complete then. */
  public static Listing of(Path root, Predicate<String> isLeftOut, boolean followsLinks)
      throws IOException {
    Listing listing = new Listing(isLeftOut, followsLinks);
    Parallel.forEach(List.of(root.toRealPath()), real -> listing.addBase(new Base(real, "")));
    return listing;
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

  /** Why a path is left out, such as "is a loop". The reason is empty if a rule said so. */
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

  private void addBase(Base base) throws IOException {
    try (OpenFolder folder = OpenFolder.of(base.root(), "")) {
      addContent(base, folder, base.path());
    }
  }

  private void addContent(Base base, OpenFolder folder, String path) throws IOException {
    entered.push(folder.path());
    try {
      folder.forEachName(name -> add(base, folder, FileNames.join(path, name)));
    } catch (Full full) {
      leftOut.put(path.isEmpty() ? "." : path, "has too many files");
    } finally {
      entered.pop();
    }
  }

  private void add(Base base, OpenFolder folder, String path) throws IOException {
    int length = FileNames.toBytes(path).length;
    count++;
    encodedSize += length + 64;
    if (!isComplete()) {
      throw new Full();
    }
    String name = FileNames.name(path);
    try {
      if (isLeftOut.test(path)) {
        leftOut.put(path, "");
      } else if (length > PATH_LENGTH_MAX || entered.size() > DEPTH_MAX) {
        leftOut.put(path, "is nested too deeply");
      } else {
        FileStamp stamp = folder.stamp(name);
        if (stamp != null && stamp.isFolder()) {
          try (OpenFolder inner = folder.enter(name)) {
            others.add(Tree.Entry.folder(path));
            addContent(base, inner, path);
          }
        } else if (stamp != null && stamp.type() == Tree.Type.LINK) {
          addLink(base, folder, path);
        } else {
          addFile(path, base.root(), base.place(path), stamp);
        }
      }
    } catch (FileSystemException | IllegalArgumentException unreadable) {
      leftOut.put(path, "cannot be read");
    }
  }

  private void addFile(String path, Path root, String place, @Nullable FileStamp stamp) {
    if (stamp == null) {
      return;
    }
    if (!stamp.isFile()) {
      leftOut.put(path, "is a pipe, a socket or a device");
    } else if (stamp.size() > BlobId.SIZE_MAX) {
      leftOut.put(path, "has more than 512 GiB");
    } else {
      // The entry checks the name.
      files.add(new Found(Tree.Entry.folder(path).path(), root, place, stamp));
    }
  }

  private void addLink(Base base, OpenFolder folder, String path) throws IOException {
    Path target = folder.path().resolve(folder.target(FileNames.name(path)));
    if (target.normalize().startsWith(base.root())) {
      String relative = FileNames.of(folder.path().relativize(target.normalize()));
      encodedSize += FileNames.toBytes(relative).length;
      others.add(Tree.Entry.link(path, relative.isEmpty() ? "." : relative));
    } else if (!followsLinks) {
      leftOut.put(path, "leads outside");
    } else if (!Files.exists(target)) {
      leftOut.put(path, "leads nowhere");
    } else {
      Path real = target.toRealPath();
      if (entered.stream().anyMatch(above -> above.startsWith(real))) {
        leftOut.put(path, "is a loop");
      } else if (Files.isDirectory(real)) {
        addBase(new Base(real, path));
        others.add(Tree.Entry.folder(path));
      } else {
        Path parent = real.resolveSibling("");
        addFile(path, parent, FileNames.of(parent.relativize(real)), FileStamp.of(real));
      }
    }
  }

  /** Ends the walk through a folder. */
  private static final class Full extends IOException {
    private static final long serialVersionUID = 1;
  }
}
