package io.grapevine.run.folder;

import io.grapevine.files.BlockStore;
import io.grapevine.files.Blocks;
import io.grapevine.files.Disk;
import io.grapevine.files.DiskFullException;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A folder on this machine, to and from a {@link Tree}. The requester of a command calls {@link
 * #list}, {@link #snapshot} and {@link #merge}. A worker has a {@link WorkingCopy}.
 *
 * <p>Only {@link #list} follows links. The other methods stay inside the folder, also while a
 * command changes it, provided that the command cannot replace the folder itself.
 *
 * <p>For one thread at a time. The methods use all processors, and an interrupt ends them with an
 * {@link java.io.InterruptedIOException}.
 */
public final class Folder {
  private final Path root;
  private final @Nullable Path indexFile;
  private @Nullable FolderIndex index;

  /**
   * @param index a file outside the folder that remembers digests, so that a file with the same
   *     size, times and inode is not read again. Without it only this object remembers them
   */
  public Folder(Path root, @Nullable Path index) {
    this.root = root.toAbsolutePath();
    this.indexFile = index;
  }

  /** A folder whose index other objects and threads may use too. */
  public static Folder withIndex(Path root, FolderIndex index) {
    Folder folder = new Folder(root, null);
    folder.index = index;
    return folder;
  }

  private FolderIndex index() {
    if (index == null) {
      index = new FolderIndex(indexFile);
    }
    return index;
  }

  /**
   * Finds the entries, without the rules of a project; {@link Selection} applies those.
   *
   * @param isLeftOut is asked for a folder before its content
   * @throws IOException if there are more than 200 000 entries
   */
  public Listing list(Predicate<String> isLeftOut) throws IOException {
    return Listing.of(root, isLeftOut).requireComplete();
  }

  /**
   * Makes a tree of the listed files.
   *
   * @param sink gets the blocks of the files that have changed since the last snapshot, from
   *     several threads
   */
  public Snapshot snapshot(Listing listing, Blocks.Sink sink, TransferProgress progress)
      throws IOException {
    return new Snapshot(listing, index(), sink, progress);
  }

  /**
   * Returns what brings the changes of a run into this folder.
   *
   * @param run its name, such as "run-7"
   * @param undo a directory outside this folder, which keeps what the run replaces
   */
  public FolderMerge merge(String run, Path undo) throws IOException {
    return new FolderMerge(Disk.createDirectories(root), index(), run, undo, Disk::sync);
  }

  /**
   * Returns what brings the changes of a sweep's items into this folder.
   *
   * @param sent the tree from which the items started, with the files of all of them
   * @param sentNanos as for {@link FolderMerge#merge}
   */
  public SweepMerge mergeSweep(
      SweepMerge.Layout layout, Tree sent, long sentNanos, SweepMerge.Contents contents) {
    return new SweepMerge(root, index(), layout, sent, sentNanos, contents, Disk::sync);
  }

  /** Deletes the folder and its index, whatever its depth and its permissions. */
  public void delete() throws IOException {
    index = null;
    if (indexFile != null) {
      Files.deleteIfExists(indexFile);
    }
    if (Files.exists(root)) {
      makeRootUsable();
      Parallel.forEach(
          List.of(root),
          _ -> {
            try (OpenFolder folder = OpenFolder.of(root, "")) {
              folder.forEachName(folder::delete);
            }
          });
      Disk.delete(root);
    }
  }

  private void makeRootUsable() throws IOException {
    FileStamp stamp = FileStamp.of(root);
    if (stamp != null && stamp.isFolder()) {
      OpenFolder.makeUsable(root, stamp);
    }
  }

  public static void requireRoom(Path root, long bytes) throws IOException {
    long free = root.toFile().getUsableSpace();
    // Room for the peer's database. Small results still reach a disk that is nearly full.
    long needed = bytes + Math.min(bytes, BlockStore.RESERVE);
    if (needed > free) {
      throw new DiskFullException(root, needed, free);
    }
  }
}
