package io.grapevine.run.merge;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.Digest;
import io.grapevine.os.OperatingSystem;
import io.grapevine.run.folder.FileBlocks;
import io.grapevine.run.folder.FileStamp;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.OpenFolder;
import io.grapevine.run.merge.MergePlan.Local;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The user's directory as one merge sees it. Each path is examined once, when the plan first asks
 * for it, and never through a symlink. A file is read only if the index does not know it.
 */
final class LocalFiles implements MergePlan.Here {
  /** Stands for the stamp of a path that the user may not even look at. */
  private static final FileStamp UNKNOWN = new FileStamp(0, 0, 0, 0, 0, 0);

  private record Seen(@Nullable FileStamp stamp, Local local) {}

  private static final Seen ABSENT = new Seen(null, Local.ABSENT);

  /**
   * What a file system can do, and its clock, which on a network disk is the server's.
   *
   * @param nowNanos the modification time that a file written now would get
   */
  record Traits(boolean foldsCase, boolean hasModes, long nowNanos) {
    /** Tries it out with an empty file, as git does for {@code core.ignoreCase}. */
    static Traits of(Path root, String name) throws IOException {
      try (OpenFolder top = OpenFolder.of(root, "")) {
        try {
          Files.deleteIfExists(root.resolve(name));
          top.create(name, false).close();
          FileStamp created = top.stamp(name);
          if (created != null) {
            boolean foldsCase = top.stamp(name.toUpperCase(Locale.ROOT)) != null;
            return new Traits(foldsCase, storesModes(top, name), created.modified());
          }
        } catch (IOException readOnly) {
          // Subdirectories may still be writable.
        } finally {
          boolean _ = root.resolve(name).toFile().delete();
        }
      }
      long now = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
      return new Traits(!OperatingSystem.LINUX.isCurrent(), true, now);
    }

    private static boolean storesModes(OpenFolder top, String name) {
      try {
        top.setMode(name, 0604);
        FileStamp stamp = top.stamp(name);
        return stamp != null && (stamp.mode() & 0777) == 0604;
      } catch (IOException unsupported) {
        return false;
      }
    }
  }

  private final Path root;
  private final FolderIndex index;
  private final Traits traits;
  private final Map<String, Seen> seen = new HashMap<>();

  LocalFiles(Path root, FolderIndex index, Traits traits) {
    this.root = root;
    this.index = index;
    this.traits = traits;
  }

  @Override
  public Local at(String path) {
    return look(path).local();
  }

  /** The stamp that the path had when the plan saw it; null if it was absent. */
  @Nullable FileStamp stamp(String path) {
    return look(path).stamp();
  }

  @Override
  public Collection<String> names(String folder) {
    List<String> names = new ArrayList<>();
    try (OpenFolder open = OpenFolder.of(root, folder)) {
      open.forEachName(names::add);
    } catch (IOException unreadable) {
      // The removal of the directory fails later, if it is not empty.
    }
    return names;
  }

  @Override
  public boolean isHardLink(String path) {
    FileStamp stamp = stamp(path);
    return stamp != null && stamp.isFile() && stamp.links() > 1;
  }

  @Override
  public boolean isHidden(String path) {
    return UNKNOWN.equals(stamp(path));
  }

  @Override
  public boolean foldsCase() {
    return traits.foldsCase();
  }

  @Override
  public boolean hasModes() {
    return traits.hasModes();
  }

  @Override
  public OperatingSystem system() {
    return OperatingSystem.CURRENT;
  }

  private Seen look(String path) {
    Seen known = seen.get(path);
    if (known == null) {
      String parent = FileNames.parent(path);
      boolean canExist = parent.isEmpty() || MergePlan.isFolder(at(parent).entry());
      FileStamp stamp = canExist ? stampNow(path) : null;
      known = stamp == null ? ABSENT : new Seen(stamp, describe(path, stamp));
      seen.put(path, known);
    }
    return known;
  }

  private @Nullable FileStamp stampNow(String path) {
    try {
      return FileStamp.of(root.resolve(FileNames.toPath(path)));
    } catch (IOException impossible) {
      // The name is too long or not allowed here, so writing it fails with the reason.
      return impossible instanceof AccessDeniedException ? UNKNOWN : null;
    }
  }

  private Local describe(String path, FileStamp stamp) {
    boolean isLink = stamp.type() == Tree.Type.LINK;
    try {
      Entry entry =
          stamp.isFolder()
              ? Entry.folder(path, stamp.mode())
              : isLink ? link(path) : stamp.isFile() ? file(path, stamp) : null;
      return new Local(true, isLink, entry);
    } catch (IOException | IllegalArgumentException foreign) {
      return new Local(true, isLink, null);
    }
  }

  private @Nullable Entry file(String path, FileStamp stamp) throws IOException {
    Hashed hashed = index.find(path, stamp);
    if (hashed == null) {
      try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(path))) {
        hashed = FileBlocks.hash(folder, FileNames.name(path), stamp.size(), Digest::of);
      }
    }
    return hashed == null ? null : hashed.entry(path);
  }

  private @Nullable Entry link(String path) throws IOException {
    try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(path))) {
      String target = folder.target(FileNames.name(path));
      return Entry.staysInside(path, target) ? Entry.link(path, target) : null;
    }
  }

  /** The paths that the user has changed since the plan saw them. */
  List<String> changedSinceSeen() {
    List<String> changed = new ArrayList<>();
    seen.forEach(
        (path, then) -> {
          String parent = FileNames.parent(path);
          boolean wasExamined = parent.isEmpty() || MergePlan.isFolder(at(parent).entry());
          if (wasExamined && !isSame(then.stamp(), stampNow(path))) {
            changed.add(path);
          }
        });
    return changed;
  }

  /** It ignores the ctime, which the hard link for an undo changes, and what is in a directory. */
  static boolean isSame(@Nullable FileStamp then, @Nullable FileStamp now) {
    if (then == null || now == null) {
      return then == null && now == null;
    }
    return then.isFolder()
        ? now.isFolder()
        : then.mode() == now.mode()
            && then.size() == now.size()
            && then.modified() == now.modified()
            && then.inode() == now.inode();
  }
}
