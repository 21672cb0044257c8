package io.grapevine.run.workspace;

import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.os.OperatingSystem;
import io.grapevine.run.folder.FileStamp;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.FolderScan;
import io.grapevine.run.folder.FolderScan.Found;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.folder.OpenFolder;
import io.grapevine.run.folder.Snapshot;
import io.grapevine.run.git.SentRefs;
import io.grapevine.run.result.Remark;
import io.grapevine.run.result.Remarks;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.workspace.WorkingCopy.Changes;
import io.grapevine.run.workspace.WorkingCopy.Inputs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds what a command has changed in a workspace. It walks the paths that may differ from the sent
 * tree, and then reads the files whose stamps have changed. It enters a cache only if a pattern of
 * {@code out} can match in it.
 */
final class ChangeScan implements FolderScan.Visitor {
  private static final String TOO_LARGE = "is too large";

  private final Path root;
  private final CopyState state;
  private final Inputs inputs;
  private final Tree sent;
  private final FileRules rules;
  private final boolean isIdle;
  private final Listing changed = new Listing();
  private final Remarks remarks = new Remarks();
  private final List<String> deleted = new ArrayList<>();
  private final Set<String> caches = new LinkedHashSet<>();
  private final Set<String> unmatched;
  private final Set<String> differing = new HashSet<>();
  private final Set<String> newFolders = new HashSet<>();
  private final Set<String> changedInGit = new HashSet<>();
  private final Map<String, FileStamp> commonOutputs = new HashMap<>();

  /**
   * @param isIdle whether no command runs. Only then is the state changed, or a folder unlocked
   */
  ChangeScan(Path root, CopyState state, Inputs inputs, boolean isIdle) {
    this.root = root;
    this.state = state;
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
    FolderScan.walk(root, paths, this);
    return commonOutputs;
  }

  /**
   * @param paths all at or below which the folder may differ from the tree; none is below another
   * @param stored the files whose blocks the sink has already. It gets those that are read
   */
  Changes run(List<String> paths, FolderIndex stored, Blocks.Sink into) throws IOException {
    FolderScan.walk(root, paths, this);
    Map<String, Entry> entries = new HashMap<>();
    changed.others().forEach(entry -> entries.put(entry.path(), entry));
    Snapshot snapshot = new Snapshot(withinLimit(), stored, into, TransferProgress.NONE);
    snapshot.contents().forEach((path, hashed) -> addFile(path, hashed, entries));
    snapshot.unsteady().forEach(path -> changed.leaveOut(path, "changed while it was read"));
    snapshot.unreadable().keySet().forEach(path -> changed.leaveOut(path, FolderScan.UNREADABLE));
    addParents(entries);
    // A pattern that names an unchanged file is no mistake.
    for (Entry entry : unmatched.isEmpty() ? List.<Entry>of() : sent.entries()) {
      rules.requestedBy(entry.path(), isFolder(entry)).forEach(unmatched::remove);
    }
    if (!changed.isComplete()) {
      changed.leaveOut("", "has too many changed files; some are missing, and none is deleted");
      differing.add("");
    }
    // A file that seems deleted may have moved to a place that does not go back.
    if (!changed.isComplete()
        || changed.leftOut().containsValue(TOO_LARGE)
        || changed.leftOut().containsValue(FolderScan.UNREADABLE)
        || !snapshot.unsteady().isEmpty()) {
      remarks.add(Remark.NOT_DELETED, deleted);
      deleted.clear();
    }
    SentRefs git = new SentRefs(sent, inputs.blocks());
    boolean isGitChanged = mayHaveMovedRefs(paths) && git.differIn(root);
    if (isIdle) {
      spareMovedFiles(entries);
      remarks.add(
          Remark.GIT_CHANGE_LOST, isGitChanged ? List.of() : git.lostChanges(root, changedInGit));
    }
    return new Changes(
        Tree.of(entries.values()),
        deleted,
        List.copyOf(caches),
        List.copyOf(unmatched),
        isGitChanged,
        changed.leftOut(),
        remarks);
  }

  /** While a command runs, the paths are those that were asked for, and not all that may differ. */
  private boolean mayHaveMovedRefs(List<String> paths) {
    return !isIdle
        || paths.stream()
            .anyMatch(it -> it.isEmpty() || FileRules.isGit(it) || isFolder(sent.entry(it)));
  }

  private static boolean isFolder(@Nullable Entry entry) {
    return entry != null && entry.type() == Tree.Type.FOLDER;
  }

  // The walk

  @Override
  public boolean visit(Found found) throws IOException {
    String path = found.path();
    Entry before = sent.entry(path);
    if (inputs.isShared(path)) {
      differing.add(path);
      return looksAsSent(found, before) || rejectShared(path);
    } else if (before != null && isUnchanged(found, before)) {
      return found.stamp().isFolder() && mayEnter(found);
    }
    markDiffering(path);
    boolean isLeftover = found.stamp().equals(state.leftovers.get(path));
    if (FileRules.isGit(path)) {
      changedInGit.add(path);
      String parent = FileNames.parent(path);
      if (before == null && !isLeftover && !FileRules.isGit(parent) && !isCache(parent, true)) {
        changed.leaveOut(path, "no git repository comes back");
      }
      return false;
    }
    boolean isCache = isCache(path, found.stamp().isFolder());
    List<String> patterns =
        isLeftover ? List.of() : rules.requestedBy(path, found.stamp().isFolder());
    patterns.forEach(unmatched::remove);
    if (isCache) {
      addCache(path);
      if (!patterns.isEmpty() && inputs.commonOut().containsAll(patterns)) {
        commonOutputs.put(path, found.stamp());
      }
    }
    if (!isLeftover && (!isCache || !patterns.isEmpty())) {
      add(found, isCache, before == null);
    }
    return found.stamp().isFolder() && mayEnter(found);
  }

  @Override
  public FolderScan.Visitor enter(Found folder, Set<String> names) {
    for (Entry entry : sent.children(folder.path())) {
      if (!names.contains(FileNames.name(entry.path()))) {
        missing(entry.path());
      }
    }
    return this;
  }

  @Override
  public void missing(String path) {
    Entry before = sent.entry(path);
    markDiffering(path);
    if (before == null) {
      return;
    } else if (!OpenFolder.isPossible(OperatingSystem.CURRENT, before)) {
      // It was never here, so it must not count as deleted.
      skipped(path, "this system cannot have such a name, so the command ran without it");
    } else if (inputs.isShared(path)) {
      rejectShared(path);
    } else if (!FileRules.isGit(path) && changed.reserve(path)) {
      deleted.add(path);
    }
  }

  @Override
  public void skipped(String path, String reason) {
    markDiffering(path);
    changed.leaveOut(path, reason);
  }

  /** What is in a new folder is covered by that folder. */
  private void markDiffering(String path) {
    String parent = FileNames.parent(path);
    if (parent.isEmpty() || sent.entry(parent) != null) {
      differing.add(path);
    }
  }

  /** A read-only file does not stop {@code sed -i} or {@code mv}, so such a change is named. */
  private boolean rejectShared(String path) {
    return changed.leaveOut(path, "the command has changed it, but nothing of --with comes back");
  }

  private static boolean looksAsSent(Found found, @Nullable Entry before) {
    return before != null
        && found.stamp().type() == before.type()
        && Objects.equals(found.target(), before.target())
        && (before.content() == null
            || (found.size() == before.size() && found.stamp().hasTime(before.modifiedNanos())));
  }

  /** For a folder, this says nothing of its content. */
  private boolean isUnchanged(Found found, Entry before) {
    return found.stamp().type() == before.type()
        && switch (before.type()) {
          case FOLDER -> found.stamp().hasMode(before.mode() | 0500);
          case LINK -> Objects.equals(found.target(), before.target());
          case FILE -> {
            Hashed known = state.index.find(found.path(), found.stamp());
            yield known != null && known.entry(found.path()).equals(before);
          }
        };
  }

  private void add(Found found, boolean isCache, boolean isNew) throws IOException {
    String path = found.path();
    if (found.target() != null && !rules.admitsLink(path, found.target(), Map.of())) {
      remarks.add(Remark.LINK_STAYS, List.of(path));
    } else if (changed.add(found) && !isCache) {
      if (found.stamp().isFolder() && isNew) {
        newFolders.add(path);
      } else if (found.stamp().isFile() && found.stamp().links() > 1) {
        remarks.add(Remark.HARD_LINK_SPLIT, List.of(path));
      }
    }
  }

  private boolean mayEnter(Found folder) throws IOException {
    String path = folder.path();
    // Only a folder without sent files can be a cache, and asking costs several calls of stat.
    if (sent.children(path).stream().allMatch(ChangeScan::isFolder) && isCache(path, true)) {
      addCache(path);
      if (!rules.mayHoldRequested(path)) {
        return false;
      }
    }
    // A command may have taken the owner's right to list a folder.
    if (isIdle && (folder.stamp().mode() & 0500) != 0500) {
      OpenFolder.makeUsable(folder.file());
      differing.add(path);
    }
    return changed.isComplete();
  }

  private boolean isCache(String path, boolean isFolder) throws IOException {
    return !path.isEmpty() && !FileRules.isGit(path) && rules.isCache(path, isFolder);
  }

  /** Notes the topmost cache at or above a path. */
  private void addCache(String path) throws IOException {
    String top = path;
    while (isCache(FileNames.parent(top), true)) {
      top = FileNames.parent(top);
    }
    differing.add(top);
    if (caches.size() < Listing.ENTRIES_MAX / 2) {
      caches.add(top);
    }
  }

  // After the walk

  /** The files to read. Together they have at most the size of a blob; the largest are left out. */
  private List<Found> withinLimit() {
    List<Found> within = new ArrayList<>(changed.files());
    long bytes = changed.size();
    if (bytes > BlobId.SIZE_MAX) {
      within.sort(Comparator.comparingLong(Found::size));
    }
    while (bytes > BlobId.SIZE_MAX) {
      Found largest = within.removeLast();
      bytes -= largest.size();
      changed.leaveOut(largest.path(), TOO_LARGE);
    }
    return within;
  }

  private void addFile(String path, Hashed read, Map<String, Entry> entries) {
    Hashed known = state.index.get(path);
    Entry before = sent.entry(path);
    // The file may have got another time here than it has at the requester.
    long time =
        known != null && known.stamp().modified() == read.stamp().modified()
            ? known.modifiedNanos()
            : read.modifiedNanos();
    Hashed now = new Hashed(read.stamp(), read.content(), read.mode(), time);
    if (isIdle) {
      state.index.put(path, now);
      state.outputs.add(path);
    }
    if (!now.entry(path).equals(before)) {
      entries.put(path, now.entry(path));
    }
  }

  /** The folders above the changes keep their modes, which a tree would otherwise make up. */
  private void addParents(Map<String, Entry> entries) throws IOException {
    for (String path : List.copyOf(entries.keySet())) {
      for (String at = FileNames.parent(path);
          !at.isEmpty() && !entries.containsKey(at);
          at = FileNames.parent(at)) {
        Entry before = sent.entry(at);
        FileStamp stamp =
            isFolder(before) ? null : FileStamp.of(root.resolve(FileNames.toPath(at)));
        int mode = stamp != null ? stamp.mode() : before != null ? before.mode() : 0755;
        entries.put(at, Entry.folder(at, mode));
      }
    }
  }

  /**
   * Takes back the deletion of what the command has moved into a cache, where the last copy could
   * be evicted, and also a symlink that it has left in its place. A move keeps the inode. A file
   * system may also give the inode of a deleted file to a new one, but that one is younger.
   */
  private void spareMovedFiles(Map<String, Entry> entries) throws IOException {
    List<String> vacated = new ArrayList<>(deleted);
    entries.values().stream()
        .filter(it -> it.target() != null && sent.entry(it.path()) != null)
        .forEach(link -> vacated.add(link.path()));
    Map<Long, Map.Entry<String, FileStamp>> gone = new HashMap<>();
    for (String top : caches.isEmpty() ? List.<String>of() : vacated) {
      Stream<String> below = sent.subtree(top).entries().stream().map(it -> top + "/" + it.path());
      Stream.concat(Stream.of(top), below)
          .flatMap(path -> Stream.ofNullable(state.index.get(path)))
          .forEach(file -> gone.put(file.stamp().inode(), Map.entry(top, file.stamp())));
    }
    // What --out brings back from a cache is safe.
    changed.files().forEach(file -> gone.remove(file.stamp().inode()));
    Set<String> moved = new HashSet<>();
    FolderScan.walk(
        root,
        gone.isEmpty() ? List.of() : List.copyOf(caches),
        found -> {
          Map.Entry<String, FileStamp> original = gone.get(found.stamp().inode());
          if (original != null
              && found.stamp().isFile()
              && createdNanos(found) <= original.getValue().changed()) {
            moved.add(original.getKey());
          }
          return true;
        });
    deleted.removeAll(moved);
    entries.keySet().removeAll(moved);
    remarks.add(Remark.MOVED_INTO_CACHE, moved);
  }

  /** Where a file system stores no time of birth, Java gives the modification time. */
  private static long createdNanos(Found file) throws IOException {
    return Files.readAttributes(file.file(), BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
        .creationTime()
        .to(TimeUnit.NANOSECONDS);
  }
}
