package io.grapevine.run.folder;

import io.grapevine.files.BlockStore;
import io.grapevine.files.Blocks;
import io.grapevine.files.Disk;
import io.grapevine.files.DiskFullException;
import io.grapevine.files.FileNames;
import io.grapevine.files.Progress;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.Listing.Found;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A folder on this machine, to and from a {@link Tree}. The requester of a command calls {@link
 * #list}, {@link #snapshot} and {@link #merge}; the worker calls {@link #sync} and {@link
 * #collect}.
 *
 * <p>Only {@link #list} follows links. The other methods stay inside the folder, also while a
 * command changes it, provided that the command cannot replace the folder itself.
 *
 * <p>For one thread at a time. The methods use all processors, and an interrupt ends them with an
 * {@link java.io.InterruptedIOException}.
 */
public final class Folder {
  /**
   * The created and changed files.
   *
   * @param leftOut as {@link Listing#leftOut}
   */
  public record Changes(Tree tree, Map<String, String> leftOut) {}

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
  public Snapshot snapshot(Listing listing, Blocks.Sink sink, Progress progress)
      throws IOException {
    return new Snapshot(listing, index(), sink, progress);
  }

  private static Hashed hash(
      Found file, long sizeMax, Blocks.Sink sink, Map<String, Hashed> settled) throws IOException {
    long startMillis = System.currentTimeMillis();
    try (OpenFolder folder = OpenFolder.of(file.root(), FileNames.parent(file.place()))) {
      Hashed hashed = FileBlocks.hash(folder, FileNames.name(file.place()), sizeMax, sink);
      if (hashed == null) {
        throw new FileChangedException(file.path());
      }
      if (hashed.stamp().isSettledAt(startMillis)) {
        settled.put(file.path(), hashed);
      }
      return hashed;
    }
  }

  /**
   * Finds what was created or changed since {@link #sync}, and stores its blocks. What cannot be
   * read, is no file, leads outside or passes a limit is left out and named.
   *
   * @param isLeftOut is asked for a folder before its content
   * @param bytesMax of the files that are read; the largest are left out
   */
  public Changes collect(Tree base, Predicate<String> isLeftOut, long bytesMax, Blocks.Sink into)
      throws IOException {
    makeRootUsable();
    Listing listing = Listing.of(root, isLeftOut);
    Map<String, String> leftOut = new ConcurrentSkipListMap<>(listing.leftOut());
    List<Found> bySize = new ArrayList<>(listing.files());
    bySize.sort(Comparator.comparingLong(file -> file.stamp().size()));
    List<Found> changed = new ArrayList<>();
    long bytes = 0;
    for (Found file : bySize) {
      Hashed known = index().find(file.path(), file.stamp());
      if (known == null || !known.entry(file.path()).isLike(base.entry(file.path()))) {
        bytes += file.stamp().size();
        if (bytes <= bytesMax) {
          changed.add(file);
        } else {
          leftOut.put(file.path(), "is too large");
        }
      }
    }
    Map<String, Entry> entries = new ConcurrentHashMap<>();
    Map<String, Hashed> settled = new ConcurrentHashMap<>();
    FileBlocks.forEachFile(
        changed,
        file -> file.stamp().size(),
        file -> {
          try {
            Hashed hashed = hash(file, file.stamp().size(), unchecked(into), settled);
            entries.put(file.path(), hashed.entry(file.path()));
          } catch (UncheckedIOException notStored) {
            throw notStored.getCause();
          } catch (IOException unreadable) {
            Parallel.checkInterrupt();
            boolean isBusy = unreadable instanceof FileChangedException;
            leftOut.put(file.path(), isBusy ? "changed while it was read" : "cannot be read");
          }
        });
    remember(settled);
    listing.others().forEach(entry -> entries.put(entry.path(), entry));
    return new Changes(Tree.of(entries.values()).changedSince(base), leftOut);
  }

  /** A loss of power can keep the stamp of a file and lose its content, unless that is synced. */
  private void remember(Map<String, Hashed> files) throws IOException {
    try {
      Disk.sync(OpenFolder.resolve(root, files.keySet()));
    } catch (IOException notSynced) {
      // A command that still runs may have removed a file. The files are read again next time.
      Parallel.checkInterrupt();
      return;
    }
    index().add(files);
  }

  /** Keeps a failure of the store apart from the failures of one file. */
  private static Blocks.Sink unchecked(Blocks.Sink sink) {
    return block -> {
      try {
        return sink.write(block);
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    };
  }

  /**
   * Makes the folder equal to a tree. It deletes all else, and writes only the blocks that differ.
   *
   * @throws DiskFullException before it writes, if the files do not fit
   * @throws IOException if a block is missing, or this system cannot have a name
   */
  public void sync(Tree tree, Blocks blocks) throws IOException {
    makeRootUsable();
    Files.createDirectories(root);
    new FolderSync(root, index(), tree, blocks).run();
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

  /** As {@link #merge} for a new folder, without undo, for a caller that syncs many at once. */
  public FolderMerge fill(String run) {
    return new FolderMerge(root, index(), run, null, _ -> {});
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
      Files.delete(root);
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
