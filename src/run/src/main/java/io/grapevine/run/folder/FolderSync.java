package io.grapevine.run.folder;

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
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.WorkingCopy.Inputs;
import io.grapevine.run.folder.WorkingCopy.Room;
import io.grapevine.run.folder.WorkingIndex.Known;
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
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One {@link WorkingCopy#sync}. It first walks the paths that may differ, deletes what must go and
 * creates folders and links. Then it writes the files, in parallel.
 *
 * <p>An entry that the tree lacks is deleted, unless it is a cache, or a secret or a repository
 * that a command has made. These go too if they were sent before, or if the user has deleted the
 * folder around them.
 */
final class FolderSync {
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

  private static final int DEPTH_MAX = 100;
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
  }

  private final Path root;
  private final WorkingIndex index;
  private final Inputs inputs;
  private final Tree tree;
  private final FileRules rules;
  private final boolean keepsCaches;
  private final Set<String> returnedFolders;
  private final SharedFiles sharedFiles;

  private final Map<String, Placement> placements = new LinkedHashMap<>();
  private final List<Entry> toLink = new ArrayList<>();
  private final Queue<Known> placed = new ConcurrentLinkedQueue<>();
  private final List<Entry> visited = new ArrayList<>();
  private final Set<String> kept = new HashSet<>();

  /** The modes that folders get at the end, the innermost first. Until then they are writable. */
  private final NavigableMap<String, Integer> folderModes =
      new TreeMap<>(Comparator.<String>reverseOrder());

  private boolean hasBuildCache;

  FolderSync(
      Path root,
      WorkingIndex index,
      Inputs inputs,
      boolean keepsCaches,
      Set<String> returnedFolders,
      SharedFiles sharedFiles) {
    this.sharedFiles = sharedFiles;
    this.root = root;
    this.index = index;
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

  /** The topmost paths that stay although the tree lacks them. */
  Set<String> kept() {
    return kept;
  }

  /**
   * @param paths all at or below which the folder may differ from the tree; none is below another
   * @param idleSinceNanos no cache has a later time
   */
  void run(List<String> paths, Room room, long idleSinceNanos) throws IOException {
    try {
      index.forgetSecrets();
      Parallel.forAll(paths, this::reconcileAll);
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
    index.synced(tree, placed);
  }

  private void reconcileAll(List<String> paths) throws IOException {
    for (String path : paths) {
      if (path.isEmpty()) {
        OpenFolder.makeUsable(root, requireNonNull(FileStamp.of(root)));
        try (OpenFolder top = OpenFolder.of(root, "")) {
          reconcileContent(top, "");
        }
        continue;
      }
      // A watch can report a path below a folder that an earlier sync has removed.
      String parent = FileNames.parent(path);
      if (parent.isEmpty() || isFolder(tree.entry(parent))) {
        makeWritable(parent);
        try (OpenFolder folder = OpenFolder.of(root, parent)) {
          reconcile(folder, path, tree.entry(path));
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

  private void reconcileContent(OpenFolder folder, String path) throws IOException {
    Map<String, Entry> wanted = new HashMap<>();
    tree.children(path).forEach(entry -> wanted.put(entry.path(), entry));
    folder.forEachName(
        name -> {
          if (!wanted.containsKey(FileNames.join(path, name))) {
            reconcile(folder, FileNames.join(path, name), null);
          }
        });
    for (Entry entry : wanted.values()) {
      reconcile(folder, entry.path(), entry);
    }
  }

  private void reconcile(OpenFolder folder, String path, @Nullable Entry wanted)
      throws IOException {
    Parallel.checkInterrupt();
    String name = FileNames.name(path);
    if (wanted != null && OpenFolder.obstacle(OperatingSystem.CURRENT, wanted) != null) {
      // The command runs without it, and the scan names it. An earlier tree may have had a file.
      if (FileNames.isPossibleOn(OperatingSystem.CURRENT, name)) {
        folder.delete(name);
      }
      return;
    }
    FileStamp stamp = folder.stamp(name);
    if (wanted == null) {
      if (stamp != null && keepOrDelete(folder, path, stamp, 0)) {
        kept.add(path);
      }
      return;
    }
    visited.add(wanted);
    if (stamp != null
        && (stamp.type() != wanted.type()
            || (wanted.target() != null && !folder.isLinkTo(name, wanted.target())))) {
      folder.delete(name);
      stamp = null;
    }
    if (wanted.type() == Tree.Type.FILE && isShared(path)) {
      reconcileShared(folder, wanted, stamp);
    } else if (wanted.type() == Tree.Type.FILE) {
      reconcileFile(folder, wanted, stamp);
    } else if (stamp == null) {
      folder.createLinkOrFolder(name, wanted.target());
    }
    if (isFolder(wanted)) {
      FileStamp now = stamp != null ? stamp : requireNonNull(folder.stamp(name));
      if (!now.hasMode(modeOf(wanted)) || !now.isUsable()) {
        OpenFolder.makeUsable(folder.path().resolve(FileNames.toPath(name)), now);
        folderModes.put(path, modeOf(wanted));
      }
      try (OpenFolder inner = folder.enter(name)) {
        reconcileContent(inner, path);
      }
    }
  }

  /**
   * Deletes what must not stay of an entry that the tree lacks. Returns whether any of it stays.
   */
  private boolean keepOrDelete(OpenFolder folder, String path, FileStamp stamp, int depth)
      throws IOException {
    String name = FileNames.name(path);
    boolean stays;
    if (!keepsCaches
        || wasSent(path, stamp)
        || isShared(path)
        || stamp.type() == null
        || depth > DEPTH_MAX
        || path.length() > Tree.PATH_LENGTH_MAX) {
      stays = false;
    } else if (FileRules.isGit(path)) {
      stays = !FileRules.isGit(FileNames.parent(path));
      if (stays) {
        index.keepSecret(path, stamp);
      }
    } else if (rules.isCache(path, stamp.isFolder())) {
      hasBuildCache |= !TIMELESS_CACHES.contains(name);
      stays = true;
    } else if (stamp.isFolder()) {
      boolean isSecret = rules.admission(path, true) == FileRules.Admission.SECRET;
      stays =
          (isSecret || !returnedFolders.contains(path))
              && stamp.isUsable()
              && keepOrDeleteContent(folder, path, depth);
    } else {
      stays = rules.admission(path, false) == FileRules.Admission.SECRET;
      if (stays) {
        index.keepSecret(path, stamp);
      }
    }
    if (!stays) {
      folder.delete(name);
    }
    return stays;
  }

  /** The folder in which a command starts is sent empty, and that does not end it as a cache. */
  private boolean wasSent(String path, FileStamp stamp) throws IOException {
    Entry before = index.tree().entry(path);
    return before != null
        && !(isFolder(before)
            && stamp.isFolder()
            && rules.isCache(path, true)
            && index.tree().subtree(path).entries().stream().allMatch(FolderSync::isFolder));
  }

  /** The run that made this folder has returned nothing, but may have made caches in it. */
  private boolean keepOrDeleteContent(OpenFolder parent, String path, int depth)
      throws IOException {
    boolean[] stays = {false};
    try (OpenFolder folder = parent.enter(FileNames.name(path))) {
      folder.forEachName(
          name -> {
            FileStamp stamp = folder.stamp(name);
            if (stamp != null) {
              stays[0] |= keepOrDelete(folder, FileNames.join(path, name), stamp, depth + 1);
            }
          });
    }
    return stays[0];
  }

  private void reconcileShared(OpenFolder folder, Entry wanted, @Nullable FileStamp stamp)
      throws IOException {
    if (stamp == null
        || !SharedFiles.looksIntact(stamp, wanted)
        || !wanted.equals(index.tree().entry(wanted.path()))) {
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
    Known last = index.get(path);
    Known known = last != null && last.stamp().equals(stamp) ? last : null;
    // A write to a file with two names would change both.
    boolean isOwn = stamp.links() == 1 && (stamp.mode() & 0400) != 0;
    if (isOwn && known != null && known.isPlaced() && known.entry().equals(wanted)) {
      return;
    }
    BlobId present = known != null ? known.entry().content() : contentOf(folder, wanted, stamp);
    boolean isSame = requireNonNull(wanted.content()).equals(present);
    boolean isTouched =
        known == null
            ? !stamp.hasTime(wanted.modifiedNanos())
            : known.isPlaced()
                ? known.entry().modifiedNanos() < wanted.modifiedNanos()
                : !stamp.hasTime(wanted.modifiedNanos())
                    && known.entry().modifiedNanos() == wanted.modifiedNanos();
    // Only a large file is worth changing in place.
    if (!isOwn || !(isSame || (present != null && stamp.isUsable() && present.hasIndex()))) {
      folder.delete(FileNames.name(path));
      present = null;
    }
    placements.put(path, new Placement(wanted, present, stamp, !isSame || isTouched));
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
    long present =
        writes.stream().mapToLong(it -> it.present == null ? 0 : it.present.size()).sum();
    List<Entry> files = writes.stream().map(Placement::entry).toList();
    return Math.max(0, bytesOnDisk(files, inputs.blocks()) - present);
  }

  /** The size of files without their holes. */
  static long bytesOnDisk(Collection<Entry> files, Blocks blocks) throws IOException {
    long bytes = 0;
    for (Entry file : files) {
      Blobs.Extents extents = new Blobs.Extents(blocks, requireNonNull(file.content()));
      for (long at = 0; at < file.size(); ) {
        Parallel.checkInterrupt();
        Blobs.Extent extent = extents.at(at);
        bytes += extent.block() == null ? 0 : extent.size();
        at = extent.end();
      }
    }
    return bytes;
  }

  static void requireRoom(Path folder, long bytes, Room room) throws IOException {
    if (bytes > 0) {
      room.make(bytes);
      Folder.requireRoom(folder, bytes);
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
              || (!isInPlace && time >= index.advancedFromNanos());
      if (mustMove && time <= idleSinceNanos && !FileRules.isGit(placement.entry().path())) {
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
   * Returns the time that moved files get. Python keeps its bytecode while the source has the same
   * size and the same time in whole seconds, so this waits for the next second if it has to.
   */
  private long nowForPython(long from) throws IOException {
    long now = WorkingCopy.nowNanos();
    long earliest = now;
    for (Placement placement : placements.values()) {
      Entry entry = placement.entry();
      FileStamp before = placement.before();
      if (before != null
          && placement.needsContent()
          && entry.path().endsWith(".py")
          && before.size() == entry.size()
          && NANOSECONDS.toSeconds(before.modified()) == NANOSECONDS.toSeconds(now)
          && SyncTimes.moves(entry.modifiedNanos(), from, now)) {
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
    placed.add(new Known(entry, stamp, true));
  }
}
