package io.grapevine.run.workspace;

import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.run.folder.ChangeWatch;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.FolderScan;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.folder.OpenFolder;
import io.grapevine.run.result.Remark;
import io.grapevine.run.result.Remarks;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.rules.FileRules;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A worker's copy of a project, in which one command after the other runs. {@link #sync} brings it
 * to the tree that was sent, and {@link #collect} finds what the command has changed. Caches stay
 * through both.
 *
 * <p>The cost of both follows the change and not the project. The copy remembers the tree of the
 * last sync, and the <em>suspects</em>: the paths at or below which the disk may differ from that
 * tree. Only the suspects and the paths of {@link Tree#diff} are looked at. With a {@link
 * ChangeWatch}, the suspects are the caches and what the watch has reported. Without one, the root
 * is a suspect once a command has started; {@code collect} then takes one {@code stat} for each
 * file, and leaves the exact suspects for the next sync, which takes none.
 *
 * <p>For example, a command creates {@code out.csv} in a project of 20 000 files. The watch reports
 * that path, so {@code collect} reads one file. The next tree has an edited {@code main.py} and the
 * returned {@code out.csv}: the sync writes the first, and finds that it already has the second.
 *
 * <p>Whenever that knowledge is in doubt (after a restart, a failure, or {@link #unload}), the root
 * becomes a suspect again. The {@link FolderIndex} then still spares reading unchanged files.
 *
 * <p>No command may run during {@code sync} or {@code collect}. Neither follows a symlink. Safe for
 * use by many threads. An interrupt ends a method with an {@link java.io.InterruptedIOException}.
 */
public final class WorkingCopy {
  /**
   * What a run has sent.
   *
   * @param tree all entries, with the shared ones
   * @param shared the topmost paths of the read-only entries of {@code --with}
   * @param blocks has the content of the tree's files
   * @param out the patterns of the caches that are to come back
   * @param commonOut those of them that all items of a sweep have. They bring back only what this
   *     command has written, or else each item would claim the files of the items before it
   * @param requesterCaches the caches that the user's own project has; null if that is not known
   */
  public record Inputs(
      Tree tree,
      Set<String> shared,
      Blocks blocks,
      List<String> out,
      List<String> commonOut,
      @Nullable Set<String> requesterCaches) {
    /** A tree and nothing else. */
    public static Inputs of(Tree tree, Blocks blocks) {
      return new Inputs(tree, Set.of(), blocks, List.of(), List.of(), null);
    }

    /** The same with another tree. */
    public Inputs with(Tree other) {
      return new Inputs(other, shared, blocks, out, commonOut, requesterCaches);
    }

    boolean isShared(String path) {
      return Folders.isAtOrBelow(path, shared);
    }

    FileRules rules(Path root) {
      return FileRules.atWorker(root, tree, blocks, out);
    }
  }

  /**
   * What a command has changed.
   *
   * @param files the new and changed entries, with their parents
   * @param deleted the topmost sent paths that are gone
   * @param caches the topmost paths of the caches
   * @param unmatched the patterns of {@code out} that match nothing
   * @param isGitChanged whether HEAD or a ref differs from those that were sent
   * @param leftOut why a path cannot go back, such as "cannot be read"
   */
  public record Changes(
      Tree files,
      List<String> deleted,
      List<String> caches,
      List<String> unmatched,
      boolean isGitChanged,
      SortedMap<String, String> leftOut,
      Remarks remarks) {

    /** The part of a result's tree that {@link RunChanges} reads. */
    public Tree asOutputs() {
      // The salt of the files keeps the id of the result from being guessed.
      return Folders.asTree(deleted, CopyState.NO_SECRET)
          .under("deleted")
          .plus(files.under("files"));
    }
  }

  /** Frees disk space. */
  @FunctionalInterface
  public interface Room {
    /** Tries to make room for so many more bytes. */
    void make(long bytes);
  }

  private static final Set<String> EVERYTHING = Set.of("");

  private final Path root;
  private final Path indexFile;
  private final SharedFiles sharedFiles;
  private final ChangeWatch.Source watches;
  private final ReentrantLock lock = new ReentrantLock();
  private volatile @Nullable CopyState state;
  private @Nullable ChangeWatch watch;
  private Set<String> suspects = EVERYTHING;
  private Set<String> shared = Set.of();

  /** The new folders of the last result. If the next tree lacks one, the user has deleted it. */
  private Set<String> returnedFolders = Set.of();

  /** The caches that the last sync has deleted because the user had deleted them. */
  private List<String> discarded = List.of();

  /** When the last sync ended. */
  private long syncedNanos;

  /** Whether a command may be running. */
  private volatile boolean isInUse;

  /** No cache has a later modification time. */
  private volatile long idleSinceNanos = nowNanos();

  /**
   * Reads nothing yet.
   *
   * @param indexFile outside the root, where no command can write
   * @param sharedFiles on the same file system as the root
   */
  public WorkingCopy(
      Path root, Path indexFile, SharedFiles sharedFiles, ChangeWatch.Source watches) {
    this.root = root.toAbsolutePath();
    this.indexFile = indexFile;
    this.sharedFiles = sharedFiles;
    this.watches = watches;
  }

  public static long nowNanos() {
    Instant now = Instant.now();
    return TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano();
  }

  private synchronized CopyState state() {
    CopyState loaded = state == null ? new CopyState(indexFile) : state;
    state = loaded;
    return loaded;
  }

  /**
   * Makes the folder equal to a tree. It does not wait for the disk: a command needs no durable
   * input, and the index is not saved for a file until {@link #persist} has synced it.
   *
   * @param keepsCaches whether caches, and the secrets and repositories that commands have made,
   *     stay; otherwise everything that the tree lacks is deleted
   * @throws io.grapevine.coordination.machine.DiskFullException before it writes a file, if they do
   *     not fit
   * @throws IOException if a block is missing, or this system cannot have a name
   */
  public void sync(Inputs inputs, boolean keepsCaches, Room room) throws IOException {
    lock.lock();
    try {
      syncLocked(inputs, keepsCaches, room);
    } finally {
      lock.unlock();
    }
  }

  private void syncLocked(Inputs inputs, boolean keepsCaches, Room room) throws IOException {
    if (!Files.isDirectory(root)) {
      Files.createDirectories(root);
    }
    OpenFolder.makeUsable(root);
    discarded = discardCaches(inputs);
    if (watch == null) {
      watch = watches.open(root, inputs.tree().count()).orElse(null);
      suspects = watch == null ? suspects : EVERYTHING;
    }
    Set<String> paths = pathsThatMayDifferFrom(inputs.tree());
    if (!shared.equals(inputs.shared())) {
      paths.addAll(shared);
      paths.addAll(inputs.shared());
    }
    suspects = EVERYTHING;
    FolderSync sync =
        new FolderSync(root, state(), inputs, keepsCaches, returnedFolders, sharedFiles);
    sync.run(Folders.topmost(paths), room, idleSinceNanos);
    shared = inputs.shared();
    returnedFolders = Set.of();
    // These events are those of the sync itself, but for those that a sibling has caused.
    Set<String> reported = watch == null ? Set.of() : watch.drain();
    if (watch != null && rearm(watch, sync.visited())) {
      suspects = new HashSet<>(sync.kept());
      reported.stream().filter(path -> isSharedFile(inputs, path)).forEach(suspects::add);
    } else {
      closeWatch();
    }
    if (!inputs.commonOut().isEmpty()) {
      ChangeScan scan = new ChangeScan(root, state(), inputs, false);
      state().leftovers.putAll(scan.commonOutputs(Folders.topmost(sync.kept())));
    }
    syncedNanos = nowNanos();
    isInUse = true;
  }

  /** Deletes the caches that the user's project had at the last sync and has no longer. */
  private List<String> discardCaches(Inputs inputs) throws IOException {
    Set<String> now = inputs.requesterCaches();
    if (now == null) {
      return List.of();
    }
    SavedTree known = state().requesterCaches;
    List<String> gone = new ArrayList<>();
    for (String path : Folders.pathsOf(known.get())) {
      // A path that the tree has is no cache any more, but it is not gone.
      if (!Folders.isAtOrBelow(path, now) && inputs.tree().entry(path) == null) {
        try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(path))) {
          if (folder.stamp(FileNames.name(path)) != null) {
            folder.delete(FileNames.name(path));
            gone.add(path);
          }
        } catch (FileSystemException _) {
          // The folder around it is gone too.
        }
      }
    }
    known.set(Folders.asTree(now, CopyState.NO_SECRET));
    known.save();
    return gone;
  }

  private static boolean isSharedFile(Inputs inputs, String path) {
    Tree.Entry entry = inputs.isShared(path) ? inputs.tree().entry(path) : null;
    return entry != null && entry.content() != null;
  }

  private static boolean rearm(ChangeWatch watch, Collection<Tree.Entry> visited) {
    return watch.add("", true)
        && visited.stream()
            .filter(entry -> entry.type() != Tree.Type.LINK)
            .allMatch(entry -> watch.add(entry.path(), entry.type() == Tree.Type.FOLDER));
  }

  private Set<String> pathsThatMayDifferFrom(Tree tree) {
    if (watch != null) {
      Set<String> reported = new HashSet<>(watch.drain());
      reported.addAll(suspects);
      suspects = reported;
    }
    Set<String> paths = new HashSet<>(suspects);
    if (!paths.contains("")) {
      Tree.diff(state().synced.get(), tree).forEach(change -> paths.add(change.path()));
    }
    return paths;
  }

  /**
   * Finds what differs from the tree that was sent, and stores the blocks of the changed files.
   * What cannot be read, is no file, leads outside or passes a limit is left out and named. It can
   * be called again, also after an interrupt.
   *
   * @param isMerged whether the result goes into the requester's project itself
   */
  public Changes collect(Inputs inputs, boolean isMerged, Blocks.Sink into) throws IOException {
    lock.lock();
    try {
      return collectLocked(inputs, isMerged, into);
    } finally {
      lock.unlock();
    }
  }

  private Changes collectLocked(Inputs inputs, boolean isMerged, Blocks.Sink into)
      throws IOException {
    isInUse = false;
    Set<String> paths = pathsThatMayDifferFrom(inputs.tree());
    OpenFolder.makeUsable(root);
    ChangeScan scan = new ChangeScan(root, state(), inputs, true);
    Changes changes = scan.run(Folders.topmost(paths), new FolderIndex(null), into);
    changes.remarks().add(Remark.CACHE_DELETED, FileRules.worthNaming(discarded));
    state().caches.set(Folders.asTree(changes.caches(), CopyState.NO_SECRET));
    state().caches.save();
    if (watch == null) {
      suspects = new HashSet<>(scan.differing());
      // The two differ if the command has started from a checkpoint.
      Tree.diff(state().synced.get(), inputs.tree()).forEach(change -> suspects.add(change.path()));
    } else {
      suspects.addAll(scan.differing());
    }
    returnedFolders = isMerged ? scan.newFolders() : Set.of();
    return changes;
  }

  /**
   * Returns all that is at and below some paths, caches included, and stores its blocks. Any thread
   * may call it while a command runs; a file that changes all the time is left out.
   */
  public Tree read(List<String> paths, Blocks.Sink into) throws IOException {
    List<String> all = List.of("/*");
    Inputs nothing = new Inputs(Tree.EMPTY, Set.of(), Tree.EMPTY.blocks(), all, List.of(), null);
    return peek(nothing, Set.copyOf(paths), new FolderIndex(null), into).files();
  }

  /**
   * Returns those of some caches in which something has changed since the last sync. It stops at
   * the first change in each, and looks only at the top of a folder of installed packages.
   */
  public List<String> changedAmong(List<String> caches) throws IOException {
    List<String> changed = new ArrayList<>();
    for (String cache : caches) {
      int depthMax = FileRules.depthOfChanges(root.resolve(FileNames.toPath(cache)));
      boolean[] isChanged = {false};
      FolderScan.walk(
          root,
          List.of(cache),
          found -> {
            isChanged[0] |= found.stamp().changed() > syncedNanos;
            long depth = found.path().chars().skip(cache.length()).filter(it -> it == '/').count();
            return !isChanged[0] && depth < depthMax;
          });
      if (isChanged[0]) {
        changed.add(cache);
      }
    }
    return changed;
  }

  /**
   * Does {@link #collect} for some paths while a command runs. It changes nothing, and needs no
   * lock.
   *
   * @param stored the files whose blocks the sink has from the last call. It is brought up to date
   */
  public Changes peek(Inputs inputs, Set<String> paths, FolderIndex stored, Blocks.Sink into)
      throws IOException {
    return new ChangeScan(root, state(), inputs, false).run(Folders.topmost(paths), stored, into);
  }

  /** Makes the next sync look at each file, which also finds what others have changed. */
  public void suspectEverything() {
    lock.lock();
    try {
      suspects = EVERYTHING;
    } finally {
      lock.unlock();
    }
  }

  /** Notes that the last process of a command has ended, whether or not it was collected. */
  public void markIdle() {
    idleSinceNanos = nowNanos();
    isInUse = false;
  }

  /**
   * Gives the files that were written an fsync, and saves the index. It does nothing while the copy
   * is in use. Without it, a restart costs reading those files again.
   */
  public void persist() {
    if (lock.tryLock()) {
      try {
        CopyState loaded = state;
        if (loaded != null && !isInUse && !loaded.save(root)) {
          suspects = EVERYTHING;
        }
      } finally {
        lock.unlock();
      }
    }
  }

  /** The number of entries that it has in memory. */
  public int loadedEntries() {
    CopyState loaded = state;
    return loaded == null ? 0 : loaded.synced.get().count() + 1;
  }

  /**
   * Saves the index, and frees its memory and the watch. The next call looks at each file once. It
   * does nothing while another thread syncs or collects.
   */
  public void unload() {
    if (lock.tryLock()) {
      try {
        persist();
        Optional.ofNullable(state).ifPresent(loaded -> loaded.synced.save());
        closeWatch();
        state = null;
        suspects = EVERYTHING;
      } finally {
        lock.unlock();
      }
    }
  }

  private void closeWatch() {
    if (watch != null) {
      watch.close();
      watch = null;
    }
  }
}
