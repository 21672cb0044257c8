package io.grapevine.run.workspace;

import io.grapevine.files.BulkSync;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.run.folder.FileStamp;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.Folders;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What a {@link WorkingCopy} knows of its folder. For one thread at a time.
 *
 * <p>It is saved when the workspace is idle, and not after each run. An index that is old is
 * harmless, because a stamp has the inode's change time: a file that has changed since matches no
 * stamp, and is read.
 */
final class CopyState {
  /** Sets of paths need no salt, since they never leave this machine. */
  static final byte[] NO_SECRET = new byte[0];

  final FolderIndex index;

  /** The tree of the last sync. */
  final SavedTree synced;

  /** The caches that the last command has left, as {@link Folders#asTree} stores paths. */
  final SavedTree caches;

  /** The caches that the user's own project had at the last sync, in the same form. */
  final SavedTree requesterCaches;

  /** The files that a command has written since the last sync. */
  final Set<String> outputs = new HashSet<>();

  /**
   * The entries that the last sync has left in place although they were not sent, and that go back
   * or are named only if they change: secrets, repositories and outward symlinks of earlier runs.
   */
  final Map<String, FileStamp> leftovers = new ConcurrentHashMap<>();

  private long advancedFromNanos = Long.MAX_VALUE;

  /** Reads the files whose names begin with that of the index. */
  CopyState(Path indexFile) {
    index = new FolderIndex(indexFile);
    synced = new SavedTree(Path.of(indexFile + ".tree"));
    caches = new SavedTree(Path.of(indexFile + ".caches"));
    requesterCaches = new SavedTree(Path.of(indexFile + ".requester-caches"));
    index.all().values().forEach(this::noteTime);
  }

  /** The earliest sent time that a file has had which {@link SyncTimes} has moved. */
  long advancedFromNanos() {
    return advancedFromNanos;
  }

  private void noteTime(Hashed file) {
    if (file.stamp().modified() > file.modifiedNanos()) {
      advancedFromNanos = Math.min(advancedFromNanos, file.modifiedNanos());
    }
  }

  /** Records a finished sync, and the files that it has placed. */
  void recordSync(Tree now, Map<String, Hashed> placed) {
    for (Tree.Change change : Tree.diff(synced.get(), now)) {
      if (change.after() == null || change.after().content() == null) {
        index.remove(change.path());
      }
    }
    outputs.stream().filter(path -> now.entry(path) == null).forEach(index::remove);
    outputs.clear();
    synced.set(now);
    placed.forEach(index::put);
    placed.values().forEach(this::noteTime);
  }

  /**
   * Saves all. The new files of the index get an fsync first, since a loss of power could otherwise
   * keep a stamp and lose the content. No command may run meanwhile.
   *
   * @return false if the disk has failed. The new files are forgotten then, and will be read again
   */
  boolean save(Path root) {
    Set<String> unsaved = index.unsaved();
    try {
      List<Path> files = new ArrayList<>();
      for (String path : unsaved) {
        Path file = root.resolve(FileNames.toPath(path));
        FileStamp stamp = FileStamp.of(file);
        // A command may have put anything there, such as a pipe that would block the fsync.
        if (stamp != null && index.find(path, stamp) != null) {
          files.add(file);
        } else {
          index.remove(path);
        }
      }
      if (!files.isEmpty()) {
        BulkSync.sync(files);
        index.save();
      }
      synced.save();
      return true;
    } catch (IOException failed) {
      unsaved.forEach(index::remove);
      return false;
    }
  }
}
