package io.grapevine.run.folder;

import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.os.OperatingSystem;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.WorkingCopy.Changes;
import io.grapevine.run.folder.WorkingCopy.Inputs;
import io.grapevine.run.folder.WorkingIndex.Known;
import io.grapevine.run.git.SentRefs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One {@link WorkingCopy#collect}. It first walks the paths that may differ from the sent tree, and
 * then reads the files whose stamps have changed, in parallel. It enters a cache only if a pattern
 * of {@code out} can match in it.
 */
final class FolderScan {
  // These leave room in the tree of a result for the output, and for a folder around the files.
  private static final int ENTRIES_MAX = Tree.ENTRIES_MAX - 10_000;
  private static final int TEXT_SIZE_MAX = 24 << 20;
  private static final int PATH_LENGTH_MAX = Tree.PATH_LENGTH_MAX - 256;
  private static final int DEPTH_MAX = 100;

  /** Most paths that are named as left out, or as caches. */
  private static final int NAMED_MAX = 100_000;

  private static final String TOO_LARGE = "is too large";

  private record Unread(String path, FileStamp stamp) {}

  /** Gives the content of a file, as {@link FileBlocks#hash} does. Several threads call it. */
  @FunctionalInterface
  interface Hasher {
    @Nullable Hashed hash(OpenFolder parent, String path, long sizeMax) throws IOException;
  }

  private final Path root;
  private final WorkingIndex index;
  private final Inputs inputs;
  private final Tree sent;
  private final FileRules rules;
  private final boolean isIdle;

  private final List<Unread> unread = new ArrayList<>();
  private final Map<String, Entry> changed = new ConcurrentHashMap<>();
  private final List<String> deleted = new ArrayList<>();
  private final Set<String> caches = new LinkedHashSet<>();
  private final Set<String> unmatched;
  private final SortedMap<String, String> leftOut = new ConcurrentSkipListMap<>();
  private final Set<String> differing = new HashSet<>();
  private final Set<String> newFolders = new HashSet<>();
  private final Map<String, Integer> folderModes = new HashMap<>();
  private final Map<String, FileStamp> commonOutputs = new HashMap<>();
  private final AtomicInteger leftOutCount = new AtomicInteger();
  private int count;
  private long textSize;

  /**
   * @param isIdle whether no command runs, so that a locked folder may be opened up
   */
  FolderScan(Path root, WorkingIndex index, Inputs inputs, boolean isIdle) {
    this.root = root;
    this.index = index;
    this.inputs = inputs;
    this.sent = inputs.tree();
    this.rules = inputs.rules(root);
    this.isIdle = isIdle;
    this.unmatched = new LinkedHashSet<>(inputs.out());
  }

  /** The paths at or below which the folder differs from the sent tree, or was not looked at. */
  Set<String> differing() {
    return differing;
  }

  /** The returned folders that were not sent, and are no caches. */
  Set<String> newFolders() {
    return newFolders;
  }

  /** Walks these paths for the entries that only {@code commonOut} asks for. It reads no file. */
  Map<String, FileStamp> commonOutputs(List<String> paths) throws IOException {
    Parallel.forAll(paths, this::scanAll);
    return commonOutputs;
  }

  /**
   * @param paths all at or below which the folder may differ from the tree; none is below another
   */
  Changes run(List<String> paths, Blocks.Sink into) throws IOException {
    return run(
        paths,
        (parent, path, sizeMax) ->
            FileBlocks.hash(parent, FileNames.name(path), sizeMax, unchecked(into)));
  }

  /** The same, for a caller that decides which files to read and where their blocks go. */
  Changes run(List<String> paths, Hasher hasher) throws IOException {
    Parallel.forAll(paths, this::scanAll);
    FileBlocks.forEachFile(withinLimit(), file -> file.stamp().size(), file -> read(file, hasher));
    if (!unmatched.isEmpty()) {
      // A pattern that names an unchanged file is no mistake.
      for (Entry entry : sent.entries()) {
        rules
            .requestedBy(entry.path(), entry.type() == Tree.Type.FOLDER)
            .forEach(unmatched::remove);
      }
    }
    for (String path : List.copyOf(changed.keySet())) {
      for (String at = FileNames.parent(path); !at.isEmpty(); at = FileNames.parent(at)) {
        Integer mode = folderModes.get(at);
        Entry folder = mode == null ? sent.entry(at) : Entry.folder(at, mode);
        if (changed.putIfAbsent(at, folder == null ? Entry.folder(at) : folder) != null) {
          break;
        }
      }
    }
    // A file that seems deleted may have moved to a place that does not go back.
    boolean isComplete = !isFull() && !leftOut.containsValue(TOO_LARGE);
    return new Changes(
        Tree.of(changed.values()),
        isComplete ? deleted : List.of(),
        List.copyOf(caches),
        List.copyOf(unmatched),
        mayHaveMovedRefs(paths) && new SentRefs(sent, inputs.blocks()).differIn(root),
        leftOut);
  }

  /** While a command runs, the paths are those that were asked for, and not all that may differ. */
  private boolean mayHaveMovedRefs(List<String> paths) {
    return !isIdle
        || paths.stream().anyMatch(it -> it.isEmpty() || FileRules.isGit(it) || isSentFolder(it));
  }

  private boolean isSentFolder(String path) {
    Entry entry = sent.entry(path);
    return entry != null && entry.type() == Tree.Type.FOLDER;
  }

  private void scanAll(List<String> paths) throws IOException {
    for (String path : paths) {
      if (path.isEmpty()) {
        if (isIdle) {
          openUp(root, "", Objects.requireNonNull(FileStamp.of(root)));
        }
        try (OpenFolder top = OpenFolder.of(root, "")) {
          scanContent(top, "", false);
        }
      } else {
        scanFrom(path);
      }
    }
  }

  /** Begins in the middle of the folder, so it has to ask about the folders above. */
  private void scanFrom(String path) throws IOException {
    String parent = FileNames.parent(path);
    String cache = null;
    for (String at = parent; !at.isEmpty(); at = FileNames.parent(at)) {
      cache = !FileRules.isGit(at) && rules.isCache(at, true) ? at : cache;
      FileStamp above =
          sent.entry(at) == null ? FileStamp.of(root.resolve(FileNames.toPath(at))) : null;
      if (above != null) {
        folderModes.put(at, above.mode());
      }
    }
    if (cache != null) {
      addCache(cache);
    }
    try (OpenFolder folder = OpenFolder.of(root, parent)) {
      scan(folder, path, sent.entry(path), cache != null);
    } catch (FileSystemException gone) {
      // A watch can report a path below a folder that an earlier sync has removed.
      differing.add(path);
    }
  }

  private void scanContent(OpenFolder folder, String path, boolean isInCache) throws IOException {
    Map<String, Entry> missing = new HashMap<>();
    sent.children(path).forEach(entry -> missing.put(entry.path(), entry));
    folder.forEachName(
        name -> {
          String inner = FileNames.join(path, name);
          scan(folder, inner, missing.remove(inner), isInCache);
        });
    for (Entry entry : missing.values()) {
      scan(folder, entry.path(), entry, isInCache);
    }
  }

  private void scan(OpenFolder folder, String path, @Nullable Entry before, boolean isInCache)
      throws IOException {
    if (before != null && OpenFolder.obstacle(OperatingSystem.CURRENT, before) != null) {
      // It was never here, so it must not count as deleted.
      differing.add(path);
      leaveOut(path, "this system cannot have such a name or link, so the command ran without it");
      return;
    }
    try {
      FileStamp stamp = folder.stamp(FileNames.name(path));
      if (inputs.isShared(path)) {
        scanShared(folder, path, before, stamp);
        return;
      }
      if (stamp != null && before != null && isUnchanged(folder, before, stamp)) {
        if (stamp.isFolder()) {
          scanFolder(folder, path, stamp, isInCache);
        }
        return;
      }
      String parent = FileNames.parent(path);
      if (parent.isEmpty() || sent.entry(parent) != null) {
        differing.add(path);
      }
      if (FileRules.isGit(path)) {
        boolean isNew = before == null && stamp != null && !index.isKeptSecret(path, stamp);
        if (isNew && !isInCache && !FileRules.isGit(parent)) {
          leaveOut(path, "no git repository comes back");
        }
        return;
      }
      if (stamp == null) {
        if (before != null && hasRoomFor(path)) {
          deleted.add(path);
        }
      } else if (FileNames.length(path) > PATH_LENGTH_MAX || depth(path) > DEPTH_MAX) {
        leaveOut(path, "is nested too deeply");
      } else {
        scanChanged(folder, path, stamp, isInCache);
      }
    } catch (FileSystemException | IllegalArgumentException unreadable) {
      differing.add(path);
      leaveOut(path, "cannot be read");
    }
  }

  /**
   * Nothing of {@code --with} goes back, so a change must be named. A read-only file does not stop
   * {@code sed -i} or {@code mv}.
   */
  private void scanShared(
      OpenFolder folder, String path, @Nullable Entry before, @Nullable FileStamp stamp)
      throws IOException {
    differing.add(path);
    if (!looksAsSent(folder, before, stamp)) {
      leaveOut(path, "the command has changed it, but nothing of --with comes back");
    } else if (stamp != null && stamp.isFolder()) {
      try (OpenFolder inner = folder.enter(FileNames.name(path))) {
        scanContent(inner, path, false);
      }
    }
  }

  private static boolean looksAsSent(
      OpenFolder folder, @Nullable Entry before, @Nullable FileStamp stamp) throws IOException {
    if (before == null || stamp == null) {
      return before == null && stamp == null;
    }
    return stamp.type() == before.type()
        && switch (before.type()) {
          case FOLDER -> true;
          case LINK -> folder.isLinkTo(FileNames.name(before.path()), before.target());
          case FILE -> stamp.size() == before.size() && stamp.hasTime(before.modifiedNanos());
        };
  }

  private static long depth(String path) {
    return path.chars().filter(sign -> sign == '/').count() + 1;
  }

  /** For a folder, this says nothing of its content. */
  private boolean isUnchanged(OpenFolder folder, Entry before, FileStamp stamp) throws IOException {
    if (stamp.type() != before.type()) {
      return false;
    }
    Known known = index.get(before.path());
    return switch (before.type()) {
      case FOLDER -> stamp.hasMode(before.mode() | 0500);
      case LINK -> folder.isLinkTo(FileNames.name(before.path()), before.target());
      case FILE ->
          known != null
              && known.isPlaced()
              && known.stamp().equals(stamp)
              && known.entry().equals(before);
    };
  }

  private void scanChanged(OpenFolder folder, String path, FileStamp stamp, boolean isInCache)
      throws IOException {
    List<String> patterns =
        index.isLeftover(path, stamp) ? List.of() : rules.requestedBy(path, stamp.isFolder());
    patterns.forEach(unmatched::remove);
    boolean isCache = isInCache || rules.isCache(path, stamp.isFolder());
    boolean goesBack = !isCache || !patterns.isEmpty();
    if (isCache && goesBack && inputs.commonOut().containsAll(patterns)) {
      commonOutputs.put(path, stamp);
    }
    if (stamp.isFolder()) {
      folderModes.put(path, stamp.mode());
      if (goesBack && hasRoomFor(path)) {
        changed.put(path, Entry.folder(path, stamp.mode()));
        if (!isCache && sent.entry(path) == null) {
          newFolders.add(path);
        }
      }
      scanFolder(folder, path, stamp, isInCache);
      return;
    }
    if (isCache && !isInCache) {
      addCache(path);
    }
    if (!goesBack || index.isKeptSecret(path, stamp) || !hasRoomFor(path)) {
      return;
    }
    if (stamp.isFile()) {
      unread.add(new Unread(path, stamp));
    } else if (stamp.type() == Tree.Type.LINK) {
      addLink(folder, path);
    } else {
      leaveOut(path, Listing.SPECIAL);
    }
  }

  private void scanFolder(OpenFolder parent, String path, FileStamp stamp, boolean isInCache)
      throws IOException {
    // Only a folder without sent files can be a cache, and asking costs several calls of stat.
    boolean isCache =
        isInCache || (!hasSentFile(path) && !FileRules.isGit(path) && rules.isCache(path, true));
    if (isCache && !isInCache) {
      addCache(path);
    }
    if (isFull() || (isCache && !rules.mayHoldRequested(path))) {
      differing.add(isFull() ? "" : path);
      return;
    }
    String name = FileNames.name(path);
    if (isIdle) {
      openUp(parent.path().resolve(FileNames.toPath(name)), path, stamp);
    }
    try (OpenFolder folder = parent.enter(name)) {
      scanContent(folder, path, isCache);
    }
  }

  private boolean hasSentFile(String folder) {
    return sent.children(folder).stream().anyMatch(entry -> entry.type() != Tree.Type.FOLDER);
  }

  /** A command may have taken the owner's right to list a folder. */
  private void openUp(Path folder, String path, FileStamp stamp) throws IOException {
    if ((stamp.mode() & 0500) != 0500) {
      OpenFolder.makeUsable(folder, stamp);
      differing.add(path);
    }
  }

  private void addCache(String path) {
    differing.add(path);
    if (caches.size() < NAMED_MAX) {
      caches.add(path);
    }
  }

  /** A link with an absolute target inside the project goes back as a relative one. */
  private void addLink(OpenFolder folder, String path) throws IOException {
    Path text = folder.target(FileNames.name(path));
    Path origin = inputs.origin();
    if (origin != null && !text.startsWith(root) && text.startsWith(origin)) {
      text = root.resolve(origin.relativize(text));
    }
    String target = Listing.targetInside(root, folder.path(), text);
    if (target == null) {
      leaveOut(path, "leads outside");
      return;
    }
    textSize += FileNames.length(target);
    if (hasRoomFor(path)) {
      changed.put(path, Entry.link(path, target));
    }
  }

  private boolean hasRoomFor(String path) {
    count++;
    textSize += FileNames.length(path) + "deleted/".length();
    if (isFull()) {
      leftOut.put(".", "has too many changed files; some are missing, and none is deleted");
    }
    return !isFull();
  }

  private boolean isFull() {
    return count > ENTRIES_MAX || textSize > TEXT_SIZE_MAX;
  }

  private void leaveOut(String path, String reason) {
    if (leftOutCount.incrementAndGet() <= NAMED_MAX) {
      leftOut.put(path, reason);
    }
  }

  /** The files to read. Together they have at most the size of a blob; the largest are left out. */
  private List<Unread> withinLimit() {
    unread.sort(Comparator.comparingLong(file -> file.stamp().size()));
    List<Unread> within = new ArrayList<>();
    long bytes = 0;
    for (Unread file : unread) {
      bytes += Math.min(file.stamp().size(), BlobId.SIZE_MAX + 1);
      if (bytes <= BlobId.SIZE_MAX) {
        within.add(file);
      } else {
        leftOut.put(file.path(), TOO_LARGE);
      }
    }
    return within;
  }

  private void read(Unread file, Hasher hasher) throws IOException {
    String path = file.path();
    Hashed hashed;
    try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(path))) {
      long sizeMax = isIdle ? file.stamp().size() : BlobId.SIZE_MAX;
      hashed = hasher.hash(folder, path, sizeMax);
    } catch (UncheckedIOException notStored) {
      throw notStored.getCause();
    } catch (IOException unreadable) {
      Parallel.checkInterrupt();
      leaveOut(path, "cannot be read");
      return;
    }
    if (hashed == null) {
      leaveOut(path, "changed while it was read");
      return;
    }
    FileStamp stamp = hashed.stamp();
    Known known = index.get(path);
    // The file may have got another time here than it has at the requester.
    boolean keepsTime = known != null && known.stamp().modified() == stamp.modified();
    long time = known != null && keepsTime ? known.entry().modifiedNanos() : stamp.modified();
    // A system without modes must not change those of the requester.
    Entry base = FileStamp.IS_UNIX ? null : sent.entry(path);
    int mode = base != null && base.type() == Tree.Type.FILE ? base.mode() : hashed.mode();
    Entry entry = new Entry(path, Tree.Type.FILE, mode, time, hashed.content(), null);
    if (isIdle) {
      // A running command may write again within the same step of the clock.
      index.found(entry, stamp);
    }
    if (!entry.equals(sent.entry(path))) {
      changed.put(path, entry);
    }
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
}
