package io.grapevine.run.workspace;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.os.OperatingSystem;
import io.grapevine.run.folder.FileBlocks;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.folder.FileStamp;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.FolderScan;
import io.grapevine.run.folder.FolderScan.Found;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.folder.OpenFolder;
import io.grapevine.run.folder.Parallel;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.workspace.WorkingCopy.Inputs;
import io.grapevine.run.workspace.WorkingCopy.Room;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One {@link WorkingCopy#sync}. It walks the paths that may differ from the tree, deletes what must
 * go, and creates folders and links. Then it writes the files, in parallel.
 *
 * <p>An entry that the tree lacks is deleted, unless this may be its only copy: a cache, what was a
 * cache until now, or a secret, a repository or an outward symlink that a command has made. Even
 * these are deleted if they were sent before, or if the user has deleted the folder around them.
 */
final class FolderSync implements FolderScan.Visitor {
  /** Caches whose tools do not ask whether a source is newer than they are. */
  private static final Set<String> TIMELESS_CACHES =
      Set.of(
          "__pycache__",
          "node_modules",
          ".venv",
          "venv",
          ".pytest_cache",
          ".mypy_cache",
          ".ruff_cache");

  private static final int BATCH_MAX = 64;
  private static final long SECOND = 1_000_000_000;

  /**
   * A file that needs its content, its mode or its time.
   *
   * @param present the content that it has, and in which it may be changed; null if it is absent
   * @param before its stamp before this sync
   * @param isNewToCaches whether a cache may have been built from another version of it
   */
  private record Placement(
      Entry entry, @Nullable BlobId present, @Nullable FileStamp before, boolean isNewToCaches) {
    boolean needsContent() {
      return !requireNonNull(entry.content()).equals(present);
    }

    /**
     * Whether the file would get new content with its old size and time. Python keeps its bytecode
     * then, and compares the time only in whole seconds.
     */
    boolean wouldLookUnchanged(long time) {
      return isNewToCaches
          && needsContent()
          && before != null
          && before.size() == entry.size()
          && NANOSECONDS.toSeconds(before.modified()) == NANOSECONDS.toSeconds(time)
          && (entry.path().endsWith(".py") || before.hasTime(time));
    }
  }

  private final Path root;
  private final CopyState state;
  private final Inputs inputs;
  private final Tree tree;
  private final FileRules rules;
  private final boolean keepsCaches;
  private final Set<String> returnedFolders;
  private final SharedFiles sharedFiles;

  private final Map<String, Placement> placements = new LinkedHashMap<>();
  private final List<Entry> toLink = new ArrayList<>();
  private final Map<String, Hashed> placed = new ConcurrentHashMap<>();
  private final List<Entry> visited = new ArrayList<>();
  private final Set<String> kept = new HashSet<>();
  private final Set<String> formerCaches;

  /** The entries on the disk that have the type which the tree wants at their path. */
  private final Map<String, FileStamp> present = new HashMap<>();

  /** The entries on the disk that are to be deleted, unless they are {@link #kept}. */
  private final Set<String> surplus = new HashSet<>();

  /** The modes that folders get at the end, the innermost first. Until then they are writable. */
  private final NavigableMap<String, Integer> folderModes =
      new TreeMap<>(Comparator.<String>reverseOrder());

  private boolean hasBuildCache;

  FolderSync(
      Path root,
      CopyState state,
      Inputs inputs,
      boolean keepsCaches,
      Set<String> returnedFolders,
      SharedFiles sharedFiles) {
    this.sharedFiles = sharedFiles;
    this.root = root;
    this.state = state;
    this.formerCaches = Folders.pathsOf(state.caches.get());
    this.inputs = inputs;
    this.tree = inputs.tree();
    this.rules = inputs.rules(root);
    this.keepsCaches = keepsCaches;
    this.returnedFolders = returnedFolders;
  }

  /** The entries of the tree that it has looked at or written. */
  List<Entry> visited() {
    return visited;
  }

  /** The paths that stay although the tree lacks them. */
  Set<String> kept() {
    return kept;
  }

  /**
   * @param paths all at or below which the folder may differ from the tree; none is below another
   * @param idleSinceNanos no cache has a later time
   */
  void run(List<String> paths, Room room, long idleSinceNanos) throws IOException {
    try {
      // A watch can report a path below a folder that an earlier sync has removed.
      List<String> tops = paths.stream().filter(this::hasParentInTree).toList();
      for (String path : tops) {
        makeWritable(FileNames.parent(path));
      }
      state.leftovers.clear();
      FolderScan.walk(root, tops, this);
      Parallel.forAll(tops, this::reconcileAll);
      sharedFiles.link(toLink, root, inputs.blocks(), room);
      requireRoom(root, growth(), room);
      LongUnaryOperator times = chooseTimes(idleSinceNanos);
      Parallel.forEach(batches(), batch -> place(batch, times));
    } catch (FileAlreadyExistsException twice) {
      throw new IOException(
          "This system cannot tell %s from another name in its folder. Rename one of them."
              .formatted(FileNames.printable(String.valueOf(twice.getFile()))),
          twice);
    }
    for (Map.Entry<String, Integer> mode : folderModes.entrySet()) {
      try (OpenFolder parent = OpenFolder.of(root, FileNames.parent(mode.getKey()))) {
        parent.setMode(FileNames.name(mode.getKey()), mode.getValue());
      }
    }
    state.recordSync(tree, placed);
  }

  private boolean hasParentInTree(String path) {
    return FileNames.parent(path).isEmpty() || isFolder(tree.entry(FileNames.parent(path)));
  }

  @Override
  public boolean visit(Found found) throws IOException {
    String path = found.path();
    FileStamp stamp = found.stamp();
    Entry wanted = tree.entry(path);
    if (wanted == null) {
      surplus.add(path);
      return keepsCaches && visitUnsent(found);
    } else if (stamp.type() != wanted.type()
        || !Objects.equals(found.target(), wanted.target())
        || !OpenFolder.isPossible(OperatingSystem.CURRENT, wanted)) {
      surplus.add(path);
      return false;
    }
    present.put(path, stamp);
    if (stamp.isFolder() && !stamp.isUsable()) {
      OpenFolder.makeUsable(found.file());
    }
    return true;
  }

  @Override
  public void skipped(String path, String reason) {
    present.remove(path);
    surplus.add(path);
  }

  /**
   * Decides whether an entry that the tree lacks stays. Returns whether its content must decide.
   */
  private boolean visitUnsent(Found found) throws IOException {
    String path = found.path();
    FileStamp stamp = found.stamp();
    if (wasSent(path, stamp) || isShared(path) || stamp.type() == null) {
      return false;
    } else if (FileRules.isGit(path)) {
      if (!FileRules.isGit(FileNames.parent(path))) {
        keepAsLeftover(found);
      }
    } else if (rules.isCache(path, stamp.isFolder()) || Folders.isAtOrBelow(path, formerCaches)) {
      hasBuildCache |= !TIMELESS_CACHES.contains(FileNames.name(path));
      keep(path);
    } else if (stamp.isFolder()) {
      // A folder that has not come back may have caches in it. One that has, the user has deleted.
      boolean isSecret = rules.admission(path, true) == FileRules.Admission.SECRET;
      return stamp.isUsable() && (isSecret || !returnedFolders.contains(path));
    } else if (found.target() == null
        ? rules.admission(path, false) == FileRules.Admission.SECRET
        : !rules.admitsLink(path, found.target(), Map.of())) {
      keepAsLeftover(found);
    }
    return false;
  }

  private void keepAsLeftover(Found found) {
    state.leftovers.put(found.path(), found.stamp());
    keep(found.path());
  }

  private void keep(String path) {
    for (String at = path; !at.isEmpty() && tree.entry(at) == null; at = FileNames.parent(at)) {
      kept.add(at);
    }
  }

  private void reconcileAll(List<String> paths) throws IOException {
    surplus.removeAll(kept);
    if (surplus.contains("")) {
      throw new FileSystemException(root.toString(), null, "it has too many files");
    }
    for (String path : Folders.topmost(surplus)) {
      try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(path))) {
        folder.delete(FileNames.name(path));
      }
    }
    for (String path : paths) {
      try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(path))) {
        for (Entry wanted :
            path.isEmpty() ? tree.children("") : tree.find(path).stream().toList()) {
          reconcile(folder, wanted);
        }
      }
    }
  }

  private static boolean isFolder(@Nullable Entry entry) {
    return entry != null && entry.type() == Tree.Type.FOLDER;
  }

  private boolean isShared(String path) {
    return inputs.isShared(path);
  }

  /** The mode of an entry here. This peer must be able to read it. */
  private int modeOf(Entry entry) {
    int mode = entry.mode() | (isFolder(entry) ? 0500 : 0400);
    return isShared(entry.path()) ? SharedFiles.readOnly(mode) : mode;
  }

  /** For a folder that is as the tree has it. */
  private void makeWritable(String path) throws IOException {
    Entry folder = path.isEmpty() ? null : tree.entry(path);
    if (folder != null && (modeOf(folder) & 0200) == 0 && !folderModes.containsKey(path)) {
      folderModes.put(path, modeOf(folder));
      try (OpenFolder parent = OpenFolder.of(root, FileNames.parent(path))) {
        parent.setMode(FileNames.name(path), 0700);
      }
    }
  }

  private void reconcile(OpenFolder folder, Entry wanted) throws IOException {
    Parallel.checkInterrupt();
    if (!OpenFolder.isPossible(OperatingSystem.CURRENT, wanted)) {
      return; // The command runs without it, and the scan of its changes names it.
    }
    String path = wanted.path();
    FileStamp stamp = present.get(path);
    visited.add(wanted);
    if (wanted.type() == Tree.Type.FILE && isShared(path)) {
      reconcileShared(folder, wanted, stamp);
    } else if (wanted.type() == Tree.Type.FILE) {
      reconcileFile(folder, wanted, stamp);
    } else if (stamp == null) {
      folder.createLinkOrFolder(FileNames.name(path), wanted.target());
    }
    if (isFolder(wanted)) {
      FileStamp now = stamp != null ? stamp : requireNonNull(folder.stamp(FileNames.name(path)));
      if (!now.hasMode(modeOf(wanted)) || !now.isUsable()) {
        folderModes.put(path, modeOf(wanted));
      }
      try (OpenFolder inner = folder.enter(FileNames.name(path))) {
        for (Entry child : tree.children(path)) {
          reconcile(inner, child);
        }
      }
    }
  }

  /** The folder in which a command starts is sent empty, and that does not end it as a cache. */
  private boolean wasSent(String path, FileStamp stamp) throws IOException {
    Entry before = state.synced.get().entry(path);
    return before != null
        && !(isFolder(before)
            && stamp.isFolder()
            && rules.isCache(path, true)
            && state.synced.get().subtree(path).entries().stream().allMatch(FolderSync::isFolder));
  }

  private void reconcileShared(OpenFolder folder, Entry wanted, @Nullable FileStamp stamp)
      throws IOException {
    if (stamp == null
        || !SharedFiles.looksIntact(stamp, wanted)
        || !wanted.equals(state.synced.get().entry(wanted.path()))) {
      folder.delete(FileNames.name(wanted.path()));
      toLink.add(wanted);
    } else if (!sharedFiles.isVerified(stamp)) {
      // Removing this link would make the file suspect to all other workspaces.
      toLink.add(wanted);
    }
  }

  private void reconcileFile(OpenFolder folder, Entry wanted, @Nullable FileStamp stamp)
      throws IOException {
    String path = wanted.path();
    if (stamp == null) {
      placements.put(path, new Placement(wanted, null, null, false));
      return;
    }
    Hashed known = state.index.find(path, stamp);
    // A write to a file with two names would change both.
    boolean isOwn = stamp.links() == 1 && (stamp.mode() & 0400) != 0;
    if (isOwn && known != null && known.entry(path).equals(wanted)) {
      return;
    }
    BlobId content = known != null ? known.content() : contentOf(folder, wanted, stamp);
    boolean isSame = requireNonNull(wanted.content()).equals(content);
    // The time of a returned file was translated to the user's clock, which is no touch.
    boolean isTouched =
        known == null
            ? !stamp.hasTime(wanted.modifiedNanos())
            : !state.outputs.contains(path) && known.modifiedNanos() < wanted.modifiedNanos();
    // Only a large file is worth changing in place.
    if (!isOwn || !(isSame || (content != null && stamp.isUsable() && content.hasIndex()))) {
      folder.delete(FileNames.name(path));
      content = null;
    }
    placements.put(path, new Placement(wanted, content, stamp, !isSame || isTouched));
  }

  /**
   * Reads a file that is in no index, if it may be the wanted one. That is cheaper than a write.
   */
  private static @Nullable BlobId contentOf(OpenFolder folder, Entry wanted, FileStamp stamp)
      throws IOException {
    if (stamp.size() != wanted.size()) {
      return null;
    }
    try {
      Hashed hashed =
          FileBlocks.hash(folder, FileNames.name(wanted.path()), stamp.size(), Digest::of);
      return hashed == null ? null : hashed.content();
    } catch (FileSystemException unreadable) {
      return null;
    }
  }

  private long growth() throws IOException {
    List<Placement> writes = placements.values().stream().filter(Placement::needsContent).toList();
    long before = writes.stream().mapToLong(it -> it.present == null ? 0 : it.present.size()).sum();
    List<Entry> files = writes.stream().map(Placement::entry).toList();
    return Math.max(0, bytesOnDisk(files, inputs.blocks()) - before);
  }

  /** The size of files without their holes. */
  static long bytesOnDisk(Collection<Entry> files, Blocks blocks) throws IOException {
    long bytes = 0;
    for (Entry file : files) {
      bytes += FileBlocks.sizeOnDisk(requireNonNull(file.content()), blocks);
    }
    return bytes;
  }

  static void requireRoom(Path folder, long bytes, Room room) throws IOException {
    if (bytes > 0) {
      room.make(bytes);
      Folders.requireRoom(folder, bytes);
    }
  }

  /** Applies {@link SyncTimes}, and adds the files that move only to keep their order. */
  private LongUnaryOperator chooseTimes(long idleSinceNanos) throws IOException {
    long from = Long.MAX_VALUE;
    for (Placement placement : placements.values()) {
      long time = placement.entry().modifiedNanos();
      boolean isInPlace =
          !placement.needsContent() && requireNonNull(placement.before()).hasTime(time);
      // A file that is newer than one that has moved must stay newer.
      boolean mustMove =
          (hasBuildCache && placement.isNewToCaches())
              || (!isInPlace && time >= state.advancedFromNanos());
      if (((mustMove && time <= idleSinceNanos) || placement.wouldLookUnchanged(time))
          && !FileRules.isGit(placement.entry().path())) {
        from = Math.min(from, time);
      }
    }
    long now = nowForPython(from);
    for (Entry entry : from == Long.MAX_VALUE ? List.<Entry>of() : tree.entries()) {
      if (entry.content() != null
          && SyncTimes.moves(entry.modifiedNanos(), from, now)
          && !FileRules.isGit(entry.path())
          && !isShared(entry.path())
          && !placements.containsKey(entry.path())) {
        placements.put(entry.path(), new Placement(entry, entry.content(), null, false));
        visited.add(entry);
      }
    }
    long[] sent = placements.values().stream().mapToLong(it -> it.entry.modifiedNanos()).toArray();
    return SyncTimes.assign(sent, from, now);
  }

  /**
   * Returns the time that moved files get. It waits for the next second if a file would otherwise
   * look unchanged.
   */
  private long nowForPython(long from) throws IOException {
    long now = WorkingCopy.nowNanos();
    long earliest = now;
    for (Placement placement : placements.values()) {
      if (placement.wouldLookUnchanged(now)
          && SyncTimes.moves(placement.entry().modifiedNanos(), from, now)) {
        earliest = (NANOSECONDS.toSeconds(now) + 1) * SECOND + tree.count();
      }
    }
    for (long end = System.nanoTime() + earliest - now; end - System.nanoTime() > 0; ) {
      Parallel.checkInterrupt();
      LockSupport.parkNanos(end - System.nanoTime());
    }
    return earliest;
  }

  /** Groups small files by folder, so that it is opened once and threads do not share its lock. */
  private List<List<Placement>> batches() {
    List<List<Placement>> batches = new ArrayList<>();
    Map<String, List<Placement>> open = new HashMap<>();
    for (Placement placement : placements.values()) {
      if (placement.needsContent() && placement.entry().size() > Blobs.UNCUT_MAX) {
        batches.add(List.of(placement));
        continue;
      }
      String folder = FileNames.parent(placement.entry().path());
      List<Placement> batch = open.get(folder);
      if (batch == null || batch.size() == BATCH_MAX) {
        batch = new ArrayList<>();
        open.put(folder, batch);
        batches.add(batch);
      }
      batch.add(placement);
    }
    return batches;
  }

  private void place(List<Placement> batch, LongUnaryOperator times) throws IOException {
    String parent = FileNames.parent(batch.getFirst().entry().path());
    try (OpenFolder folder = OpenFolder.of(root, parent)) {
      for (Placement placement : batch) {
        Parallel.checkInterrupt();
        place(folder, placement, times.applyAsLong(placement.entry().modifiedNanos()));
      }
    }
  }

  private void place(OpenFolder folder, Placement placement, long time) throws IOException {
    Entry entry = placement.entry();
    String name = FileNames.name(entry.path());
    if (placement.needsContent()) {
      try (FileChannel channel =
          placement.present() == null
              ? folder.create(name, entry.isExecutable())
              : folder.update(name)) {
        BlobId content = requireNonNull(entry.content());
        FileBlocks.write(channel, placement.present(), content, inputs.blocks());
      }
    }
    // Each call changes the ctime, by which git and uv recognise an unchanged file.
    FileStamp stamp = placement.needsContent() ? null : placement.before();
    if (stamp == null || !stamp.hasTime(time)) {
      folder.setModified(name, time);
      stamp = folder.stamp(name);
    }
    if (stamp != null && (stamp.mode() & 07777) != modeOf(entry)) {
      folder.setMode(name, modeOf(entry));
      stamp = folder.stamp(name);
    }
    if (stamp == null || stamp.size() != entry.size()) {
      throw new FileChangedException(entry.path());
    }
    placed.put(entry.path(), new Hashed(stamp, entry));
  }
}
