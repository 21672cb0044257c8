package io.grapevine.run.merge;

import static io.grapevine.run.merge.MergePlan.isFolder;
import static io.grapevine.run.merge.MergePlan.isMetadataOnly;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.FileBlocks;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.folder.FileStamp;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.OpenFolder;
import io.grapevine.run.folder.Parallel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the steps of one {@link MergePlan}, in two phases with a sync after each.
 *
 * <p>The first phase changes nothing that the user has. It writes each new file, symlink and
 * directory as a draft with its final mode and time, and keeps what will be replaced. The second
 * phase only unlinks and renames. So after a crash or a loss of power each path has its old content
 * or its new content, the old content can be restored, and a new plan finds what is left to do.
 *
 * <p>The exception is a file that grows in place (see {@link Appends}). Its draft has only the new
 * bytes, and a crash can leave a part of them, which the next plan takes for an edit of the user.
 *
 * <p>A step that fails holds back only the steps that depend on it. So does a step whose path the
 * user has changed since the plan was made.
 */
final class MergeWriter {
  private static final int OWNER_ALL = 0700;
  private static final int OWNER_READ = 0400;

  /** Gives drafts their content. */
  @FunctionalInterface
  interface Source {
    /**
     * Creates a file or a symlink.
     *
     * @throws UncheckedIOException if the fault is not that of this file, which ends the merge
     */
    void create(OpenFolder folder, String name, Entry entry) throws IOException;

    /** The blocks of a file that should grow in place if it can; null if it is to be replaced. */
    default @Nullable Blocks blocksToAppend(Entry entry) {
      return null;
    }

    /** Whether an undo needs the version that is replaced. */
    default boolean isWorthKeeping(Entry old) {
      return true;
    }
  }

  /** The points at which a merge can be cut off. */
  @FunctionalInterface
  interface Durability {
    /** Returns when these files and directories are on the disk. */
    void sync(Collection<Path> paths) throws IOException;

    /** Is called before each change of the user's files. */
    default void beforeChange() {}
  }

  @FunctionalInterface
  private interface Action {
    void run(OpenFolder folder, String name) throws IOException;
  }

  private final Path root;
  private final MergePlan plan;
  private final LocalFiles here;
  private final Durability durability;
  private final List<Change> steps;
  private final Set<String> changing = new HashSet<>();

  /** The path of each draft that has not got its name yet, by the path of its step. */
  private final Map<String, String> drafts = new HashMap<>();

  /** The paths whose drafts have only the bytes to append. */
  private final Set<String> growing = ConcurrentHashMap.newKeySet();

  private final Set<Path> unsynced = ConcurrentHashMap.newKeySet();
  private final Map<String, Hashed> written = new ConcurrentHashMap<>();
  private final Map<String, Hashed> published = new HashMap<>();
  private final Map<String, IOException> failures = new ConcurrentSkipListMap<>();
  private final Set<String> outdated = new TreeSet<>();
  private final Set<String> skipped = new HashSet<>();

  /**
   * @param draftPrefix the same for each pass of a run, and different for each run
   */
  MergeWriter(
      Path root, MergePlan plan, LocalFiles here, String draftPrefix, Durability durability) {
    this.root = root;
    this.plan = plan;
    this.here = here;
    this.durability = durability;
    steps = plan.steps();
    for (Change step : steps) {
      changing.add(step.path());
      if (step.after() != null && !isMetadataOnly(step)) {
        // The nearest directory that stays is on the same file system as the final place.
        String folder = FileNames.parent(step.path());
        // A read-only one is passed over, unless the step has to create something in it anyway.
        boolean mayPass = false;
        while (changing.contains(folder) || (mayPass && isReadOnly(folder))) {
          mayPass = isFolder(here.at(folder).entry());
          folder = FileNames.parent(folder);
        }
        String id = Digest.of(FileNames.toBytes(step.path())).hex().substring(0, 20);
        drafts.put(step.path(), FileNames.join(folder, draftPrefix + id));
      }
    }
  }

  private boolean isReadOnly(String folder) {
    FileStamp stamp = folder.isEmpty() ? null : here.stamp(folder);
    return stamp != null && !stamp.isUsable();
  }

  /** What the log must know before {@link #run}; empty if there is nothing to do. */
  List<Change> stepsToLog() {
    return plan.stepsWithContext();
  }

  List<String> drafts() {
    return List.copyOf(drafts.values());
  }

  /** Why each step failed that did. */
  Map<String, IOException> failures() {
    return failures;
  }

  /** The paths whose steps were left out because the user changed something at the last moment. */
  Set<String> outdated() {
    return outdated;
  }

  /** The paths whose steps were not made, for whatever reason. */
  Set<String> skipped() {
    return skipped;
  }

  /** The files that got their names, for the index. */
  Map<String, Hashed> published() {
    return published;
  }

  /**
   * @param log keeps what is replaced; null to keep nothing
   * @param logged the paths of the log that the first sync must cover
   * @throws IOException if the source or a sync fails
   */
  void run(Source source, @Nullable UndoLog log, List<Path> logged) throws IOException {
    unsynced.addAll(logged);
    try {
      FileBlocks.forEachFile(
          steps,
          step -> step.after() == null ? 0 : step.after().size(),
          step -> prepare(step, source, log));
      if (!steps.isEmpty()) {
        sync();
        skipped.addAll(plan.withDependents(failures.keySet()));
        skipAsOutdated(here.changedSinceSeen());
        commit();
      }
    } catch (UncheckedIOException fatal) {
      throw fatal.getCause();
    } finally {
      discard(root, drafts.values());
    }
    // An earlier pass may have made its changes, and died before this sync.
    plan.accepted().forEach(change -> markParent(change.path()));
    unsynced.removeIf(path -> !Files.isReadable(path) || Files.isSymbolicLink(path));
    sync();
  }

  private void sync() throws IOException {
    durability.sync(List.copyOf(unsynced));
    unsynced.clear();
  }

  private void prepare(Change step, Source source, @Nullable UndoLog log) throws IOException {
    Entry before = step.before();
    Entry after = step.after();
    String draft = drafts.get(step.path());
    try {
      if (draft != null && after != null && writeTail(after, draft, source)) {
        growing.add(step.path());
      }
      if (log != null
          && before != null
          && !isFolder(before)
          && !isMetadataOnly(step)
          && source.isWorthKeeping(before)) {
        keep(before, log);
      }
      if (draft != null && after != null && !growing.contains(step.path())) {
        inParentOf(draft, (folder, name) -> writeDraft(folder, name, after, source));
      }
    } catch (IOException failed) {
      Parallel.checkInterrupt();
      failures.put(step.path(), failed);
      // The room that it took may be enough for the others.
      discard(root, draft == null ? List.of() : List.of(draft));
    }
  }

  private void keep(Entry old, UndoLog log) throws IOException {
    Path kept = log.placeOf(old);
    Files.deleteIfExists(kept);
    inParentOf(
        old.path(),
        (folder, name) -> {
          FileStamp stamp = folder.stamp(name);
          boolean mayLink = stamp != null && stamp.links() == 1 && !growing.contains(old.path());
          if (stamp != null && UndoLog.duplicate(place(folder, name), kept, mayLink)) {
            unsynced.add(kept);
          }
        });
  }

  /** Writes a draft with the bytes that the file here lacks. Returns false if it cannot grow. */
  private boolean writeTail(Entry entry, String draft, Source source) throws IOException {
    Blocks blocks = source.blocksToAppend(entry);
    BlobId content = entry.content();
    FileStamp stamp = blocks == null ? null : here.stamp(entry.path());
    if (blocks == null
        || content == null
        || stamp == null
        || !stamp.isFile()
        || !stamp.isUsable()
        || stamp.links() != 1) {
      return false;
    }
    try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(entry.path()));
        FileChannel file = folder.read(FileNames.name(entry.path()))) {
      if (!Appends.isPrefix(file, content, blocks)) {
        return false;
      }
    }
    discard(root, List.of(draft));
    try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(draft));
        FileChannel tail = folder.createPrivate(FileNames.name(draft))) {
      return Appends.writeTail(tail, content, stamp.size(), blocks);
    }
  }

  private void writeDraft(OpenFolder folder, String name, Entry entry, Source source)
      throws IOException {
    Files.deleteIfExists(place(folder, name));
    if (isFolder(entry)) {
      Files.createDirectory(place(folder, name));
      setMode(folder, name, entry.mode() | OWNER_ALL);
      return;
    }
    source.create(folder, name, entry);
    BlobId content = entry.content();
    if (content != null) {
      folder.setModified(name, entry.modifiedNanos());
      setMode(folder, name, entry.mode() | OWNER_READ);
      FileStamp stamp = folder.stamp(name);
      if (stamp != null) {
        written.put(entry.path(), new Hashed(stamp, content));
      }
      unsynced.add(place(folder, name));
    }
  }

  private void commit() {
    for (Change step : steps) {
      Entry before = step.before();
      if (before != null && isFolder(before) && (before.mode() & OWNER_ALL) != OWNER_ALL) {
        attempt(step, (folder, name) -> setMode(folder, name, before.mode() | OWNER_ALL));
      }
    }
    for (Change step : steps.reversed()) {
      if (needsRemoval(step)) {
        attempt(step, (folder, name) -> remove(step, folder, name));
      }
    }
    for (Change step : steps) {
      Entry after = step.after();
      if (after != null && growing.contains(step.path())) {
        attempt(step, (folder, name) -> append(after, folder, name));
      } else if (after != null && drafts.containsKey(step.path())) {
        attempt(step, (folder, name) -> publish(step, folder, name));
      } else if (after != null && !isFolder(after)) {
        attempt(step, (folder, name) -> setAttributes(after, folder, name));
      }
    }
    // A directory gets its mode last, since that may forbid writing in it.
    for (Change step : steps.reversed()) {
      Entry after = step.after();
      if (after != null && isFolder(after)) {
        attempt(step, (folder, name) -> setAttributes(after, folder, name));
      }
    }
  }

  /** A rename replaces a file or a symlink atomically, but not with or by a directory. */
  private static boolean needsRemoval(Change step) {
    return step.before() != null
        && (step.after() == null || isFolder(step.before()) != isFolder(step.after()));
  }

  private void attempt(Change step, Action action) {
    if (skipped.contains(step.path())) {
      return;
    }
    durability.beforeChange();
    try {
      inParentOf(step.path(), action);
      markParent(step.path());
    } catch (FileChangedException | DirectoryNotEmptyException edited) {
      skipAsOutdated(List.of(step.path()));
    } catch (IOException failed) {
      failures.put(step.path(), failed);
      skipped.addAll(plan.withDependents(List.of(step.path())));
    }
  }

  private void skipAsOutdated(List<String> paths) {
    for (String path : plan.withDependents(paths)) {
      if (changing.contains(path) && skipped.add(path)) {
        outdated.add(path);
      }
    }
  }

  private void remove(Change step, OpenFolder folder, String name) throws IOException {
    require(here.stamp(step.path()), step.path(), folder, name);
    Disk.delete(place(folder, name));
  }

  private void publish(Change step, OpenFolder folder, String name) throws IOException {
    String path = step.path();
    boolean replaces = step.before() != null && !needsRemoval(step);
    require(replaces ? here.stamp(path) : null, path, folder, name);
    inParentOf(
        Objects.requireNonNull(drafts.get(path)), (from, draft) -> from.move(draft, folder, name));
    markParent(Objects.requireNonNull(drafts.remove(path)));
    Hashed hashed = written.get(path);
    FileStamp stamp = hashed == null ? null : folder.stamp(name);
    // An edit sets the time to the present, so it shows unless the file has that time already.
    if (hashed != null && stamp != null && LocalFiles.isSame(hashed.stamp(), stamp)) {
      Hashed now = new Hashed(stamp, hashed.content());
      published.put(path, stamp.modified() == stamp.changed() ? now.smudged() : now);
    }
  }

  private void append(Entry entry, OpenFolder folder, String name) throws IOException {
    require(here.stamp(entry.path()), entry.path(), folder, name);
    inParentOf(
        Objects.requireNonNull(drafts.get(entry.path())),
        (from, draft) -> {
          try (FileChannel file = folder.update(name);
              FileChannel tail = from.read(draft)) {
            Appends.append(file, tail);
          }
        });
    folder.setModified(name, entry.modifiedNanos());
    setMode(folder, name, entry.mode());
    unsynced.add(place(folder, name));
    FileStamp stamp = folder.stamp(name);
    if (stamp != null && stamp.size() == entry.size() && stamp.modified() != stamp.changed()) {
      published.put(entry.path(), new Hashed(stamp, Objects.requireNonNull(entry.content())));
    }
  }

  private void setAttributes(Entry entry, OpenFolder folder, String name) throws IOException {
    if (!isFolder(entry)) {
      require(here.stamp(entry.path()), entry.path(), folder, name);
      folder.setModified(name, entry.modifiedNanos());
    }
    setMode(folder, name, entry.mode());
    unsynced.add(place(folder, name));
  }

  /** It leaves a mode alone that is right, so that a directory keeps an inherited setgid bit. */
  private void setMode(OpenFolder folder, String name, int mode) throws IOException {
    FileStamp stamp = here.hasModes() ? folder.stamp(name) : null;
    if (stamp != null && (stamp.mode() & 0777) != mode) {
      folder.setMode(name, mode);
    }
  }

  private static void require(
      @Nullable FileStamp expected, String path, OpenFolder folder, String name)
      throws IOException {
    if (!LocalFiles.isSame(expected, folder.stamp(name))) {
      throw new FileChangedException(path);
    }
  }

  private void markParent(String path) {
    try {
      unsynced.add(root.resolve(FileNames.toPath(FileNames.parent(path))));
    } catch (IOException impossibleName) {
      // Nothing was written there.
    }
  }

  private void inParentOf(String path, Action action) throws IOException {
    try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(path))) {
      action.run(folder, FileNames.name(path));
    }
  }

  private static Path place(OpenFolder folder, String name) throws IOException {
    return folder.path().resolve(FileNames.toPath(name));
  }

  /** Removes drafts, as far as they exist. */
  static void discard(Path root, Collection<String> drafts) {
    for (String draft : drafts) {
      try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(draft))) {
        Files.deleteIfExists(place(folder, FileNames.name(draft)));
      } catch (IOException _) {
        // Its directory is gone, or the next pass removes it.
      }
    }
  }
}
