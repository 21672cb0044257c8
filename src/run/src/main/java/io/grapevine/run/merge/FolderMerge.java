package io.grapevine.run.merge;

import static io.grapevine.run.merge.MergePlan.isFolder;

import io.grapevine.files.Blocks;
import io.grapevine.files.BulkSync;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.FileBlocks;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.folder.FileStamp;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.folder.OpenFolder;
import io.grapevine.run.folder.Parallel;
import io.grapevine.run.folder.Symlinks;
import io.grapevine.run.merge.Conflict.Reason;
import io.grapevine.run.merge.LocalFiles.Traits;
import io.grapevine.run.merge.MergeWriter.Durability;
import io.grapevine.run.merge.MergeWriter.Source;
import io.grapevine.run.merge.UndoLog.Pass;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.rules.FileRules.Admission;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Brings the changes of one run into the user's directory, and takes them out again.
 *
 * <p>The worker is not trusted, so its changes first pass the {@link FileRules}. They get {@link
 * ResultTimes times} of this machine's clock. A {@link MergePlan} compares them with what is here,
 * and a {@link MergeWriter} carries it out after it has written the {@link UndoLog}.
 *
 * <p>Files can also come while the command runs. {@link EarlyFiles} then makes what has come the
 * base of the next merge.
 *
 * <p>Each method is safe to repeat, also after a crash, and its changes are durable when it
 * returns. The caller must keep other merges out of the folder.
 */
public final class FolderMerge {
  /** A plan is made again if the user edits one of its files at the last moment. */
  private static final int PASSES_MAX = 3;

  /** A smaller file is simply tried, since it cannot fill the disk for long. */
  private static final long UNCHECKED_SIZE_MAX = 1 << 20;

  /**
   * What a merge has done. All paths are relative to the root.
   *
   * @param changes those that hold here now, sorted by path
   * @param renames the old path of each renamed file, by its new path
   * @param failures why each path could not be written. The merge should be repeated
   * @param refused what the worker had no right to change; a directory stands for its content
   */
  public record Outcome(
      List<Change> changes,
      Map<String, String> renames,
      List<Conflict> conflicts,
      Map<String, IOException> failures,
      List<String> refused) {
    /** Of a run that changed nothing. */
    public static final Outcome NONE =
        new Outcome(List.of(), Map.of(), List.of(), Map.of(), List.of());
  }

  /**
   * The changes that the rules let in, those among them that go beside their path, and the rest.
   */
  record Screened(List<Change> changes, Map<String, Reason> barred, List<String> refused) {
    Screened() {
      this(new ArrayList<>(), new HashMap<>(), new ArrayList<>());
    }
  }

  /** Chooses the source of a pass, once its steps are known. */
  @FunctionalInterface
  interface Sources {
    Source of(List<Change> steps) throws IOException;
  }

  private final Path root;
  private final FolderIndex index;
  private final String suffix;
  private final String draftPrefix;
  private final @Nullable Path undo;
  private final Durability durability;

  /**
   * @param run the name of the run, such as "run-7"
   * @param undo a directory outside the root for what the run replaces
   */
  public FolderMerge(Path root, FolderIndex index, String run, Path undo) {
    this(root, index, run, undo, BulkSync::sync);
  }

  /**
   * @param run the name of the run, such as "run-7"
   * @param undo a directory outside the root for what the run replaces; null to keep nothing
   */
  FolderMerge(
      Path root, FolderIndex index, String run, @Nullable Path undo, Durability durability) {
    this.root = root;
    this.index = index;
    this.undo = undo;
    this.durability = durability;
    suffix = "." + run;
    draftPrefix = OpenFolder.TEMPORARY + run + "-";
  }

  /**
   * Merges the changes into the directory from which the run was sent.
   *
   * @param sentNanos when the tree was sent. A cache that {@code --out} fetches has no base, so it
   *     counts as unchanged if it is older
   * @param attempt the number of the attempt that has made the changes
   * @throws IOException if blocks cannot be read or the disk fails as a whole
   */
  public Outcome merge(Tree sent, long sentNanos, int attempt, RunChanges run, FileRules rules)
      throws IOException {
    List<Change> claimed = run.since(sent);
    List<Pass> earlier = recover();
    if (claimed.isEmpty() && !EarlyFiles.exist(earlier, sentNanos)) {
      return Outcome.NONE;
    }
    Traits traits = traits();
    LocalFiles here = look(traits);
    EarlyFiles early = new EarlyFiles(earlier, sent, sentNanos, attempt, here);
    Screened screened = admit(claimed, rules, here, sentNanos, early);
    ResultTimes times = new ResultTimes(sent, run, screened.changes(), traits.nowNanos());
    Pass first = earlier.stream().filter(it -> it.result().equals(run.id())).findAny().orElse(null);
    long ceiling =
        first == null ? times.ceiling(root, rules, here, early.untouched()) : first.ceiling();
    List<Change> timed = times.translate(ceiling);
    List<Change> changes = early.rebase(timed, _ -> true, true);
    Screened rebased = new Screened(changes, screened.barred(), screened.refused());
    Source source = source(run.blocks(), early, early.untouched()::contains);
    Outcome outcome = apply(sent, rebased, here, traits, source, run.id(), ceiling);
    return early.sinceSent(outcome, timed, changes);
  }

  /**
   * Merges what a command has changed so far. It differs from {@link #merge}, which must follow, in
   * two ways: a file that has only grown is appended to, and a conflict gets no copy yet.
   *
   * @return the changes are those since the last merge
   */
  public Outcome mergeEarly(
      Tree sent, long sentNanos, int attempt, InterimChanges snapshot, FileRules rules)
      throws IOException {
    RunChanges run = snapshot.changes();
    Traits traits = traits();
    LocalFiles here = look(traits);
    EarlyFiles early = new EarlyFiles(recover(), sent, sentNanos, attempt, here);
    // A worker could otherwise change any file for a while, and no report would name it.
    List<Change> claimed = run.since(sent).stream().filter(snapshot::wasAskedFor).toList();
    Screened screened = admit(claimed, rules, here, sentNanos, early);
    ResultTimes times = new ResultTimes(sent, run, screened.changes(), traits.nowNanos());
    // The search for edits costs a stat for each file of the project, too much for each second.
    long ceiling =
        snapshot.paths().contains("")
            ? times.ceiling(root, rules, here, early.untouched())
            : traits.nowNanos();
    List<Change> changes = early.rebase(times.translate(ceiling), snapshot::covers, false);

    UndoLog log = new UndoLog(Objects.requireNonNull(undo));
    return execute(
        here,
        traits,
        now -> new MergePlan(sent, changes, screened.barred(), now, null),
        writer -> {
          List<Change> steps = writer.stepsToLog();
          Pass pass = early.passWith(steps, changes, writer.drafts());
          Source source = source(run.blocks(), early, _ -> true);
          writer.run(source, log, steps.isEmpty() ? List.of() : log.amend(pass));
        },
        screened.refused());
  }

  private static Screened admit(
      List<Change> claimed, FileRules rules, LocalFiles here, long sentNanos, EarlyFiles early)
      throws IOException {
    Screened screened = screen(claimed, rules, false);
    List<Change> changes = withBases(screened, rules, here, sentNanos);
    // A secret that the run itself has created here is none of the user's.
    early.untouched().forEach(path -> screened.barred().remove(path, Reason.SECRET));
    return new Screened(changes, screened.barred(), screened.refused());
  }

  /**
   * @param grows whether a reader may have the file at a path open, so that it should grow in place
   */
  private Source source(Blocks blocks, EarlyFiles early, Predicate<String> grows) {
    return new Source() {
      @Override
      public void create(OpenFolder folder, String name, Entry entry) throws IOException {
        if (undo != null && early.isOriginal(entry)) {
          copy(new UndoLog(undo).placeOf(entry), false, folder, name, entry);
        } else {
          download(blocks, folder, name, entry);
        }
      }

      @Override
      public @Nullable Blocks blocksToAppend(Entry entry) {
        return grows.test(entry.path()) && !early.isOriginal(entry) ? fatal(blocks) : null;
      }

      @Override
      public boolean isWorthKeeping(Entry old) {
        return !early.wrote(old);
      }
    };
  }

  /**
   * Writes the new and changed entries to other paths, and deletes nothing.
   *
   * @param place gives the new path of each entry
   */
  public Outcome setAside(RunChanges run, FileRules rules, UnaryOperator<String> place)
      throws IOException {
    Screened screened = screen(run.since(Tree.EMPTY), rules, true);
    Screened moved = new Screened();
    moved.refused().addAll(screened.refused());
    screened.barred().forEach((path, why) -> moved.barred().put(place.apply(path), why));
    for (Change change : screened.changes()) {
      String path = place.apply(change.path());
      try {
        if (!path.isEmpty()) {
          moved.changes().add(new Change(path, null, requireAfter(change).at(path)));
        }
      } catch (IllegalArgumentException leadsOutside) {
        moved.refused().add(change.path());
      }
    }
    if (moved.changes().isEmpty()) {
      return new Outcome(List.of(), Map.of(), List.of(), Map.of(), moved.refused());
    }
    recover();
    Traits traits = traits();
    Source source = (folder, name, entry) -> download(run.blocks(), folder, name, entry);
    LocalFiles here = look(traits);
    return apply(Tree.EMPTY, moved, here, traits, source, run.id(), 0);
  }

  /**
   * Restores what the run has replaced, and removes what it has added. What has changed since is a
   * conflict, and stays. The kept files are deleted when all is undone.
   *
   * @return the changes are those of the undo
   */
  public Outcome undo() throws IOException {
    Path directory = Objects.requireNonNull(undo);
    UndoLog log = new UndoLog(directory);
    log.catchUp();
    MergeWriter.discard(root, log.lastDrafts());
    Outcome outcome = withoutCopies(log.inverse(), kept(log));
    if (outcome.conflicts().isEmpty() && outcome.failures().isEmpty()) {
      Folders.delete(directory);
    }
    return outcome;
  }

  /**
   * Undoes some of the log's changes. It logs them afterwards: a step that was logged but not made
   * would hide the old file from the next try.
   */
  Outcome revert(UndoLog log, List<Change> back) throws IOException {
    Outcome outcome = withoutCopies(back, kept(log));
    if (!outcome.changes().isEmpty()) {
      durability.sync(log.append(new Pass("", 0, outcome.changes(), List.of())));
    }
    for (Change change : outcome.changes()) {
      if (change.after() != null) {
        // The restored file is a hard link to this one.
        Files.deleteIfExists(log.placeOf(change.after()));
      }
    }
    return outcome;
  }

  /** Deletes entries as far as they are unchanged, and keeps nothing. */
  void remove(Collection<Change> deletions) throws IOException {
    withoutCopies(deletions, (_, _, _) -> {});
  }

  private Outcome withoutCopies(Collection<Change> changes, Source source) throws IOException {
    Traits traits = traits();
    return execute(
        look(traits),
        traits,
        here -> new MergePlan(Tree.EMPTY, changes, Map.of(), here, null),
        writer -> writer.run(source, null, List.of()),
        List.of());
  }

  private static Source kept(UndoLog log) {
    return (folder, name, entry) -> copy(log.placeOf(entry), true, folder, name, entry);
  }

  /**
   * Merges changes that have been screened and have their final times.
   *
   * @param log keeps what is replaced; null to keep nothing
   */
  Outcome write(
      Tree base,
      Collection<Change> changes,
      Map<String, Reason> barred,
      @Nullable UndoLog log,
      Sources sources)
      throws IOException {
    Traits traits = traits();
    return execute(
        look(traits),
        traits,
        here -> new MergePlan(base, changes, barred, here, suffix),
        writer -> run(writer, sources.of(writer.stepsToLog()), log, "", 0),
        List.of());
  }

  /** Probes the file system of the root. */
  Traits traits() throws IOException {
    return Traits.of(root, draftPrefix + "probe");
  }

  /** Returns a fresh view of the root. */
  LocalFiles look(Traits traits) {
    return new LocalFiles(root, index, traits);
  }

  /** Removes the drafts that a killed process has left, and returns the passes so far. */
  private List<Pass> recover() throws IOException {
    List<Pass> passes = undo == null ? List.of() : new UndoLog(undo).catchUp();
    if (!passes.isEmpty()) {
      MergeWriter.discard(root, passes.getLast().drafts());
    }
    return passes;
  }

  /** Applies the rules to what a worker claims. */
  static Screened screen(List<Change> claimed, FileRules rules, boolean admitsCaches)
      throws IOException {
    Screened screened = new Screened();
    Set<String> dropped = new HashSet<>();
    Map<String, String> links = new HashMap<>();
    for (Change change : claimed) {
      Optional.ofNullable(change.after())
          .map(Entry::target)
          .ifPresent(target -> links.put(change.path(), target));
    }
    for (Change change : claimed.stream().sorted(Comparator.comparing(Change::path)).toList()) {
      String path = change.path();
      if (dropped.contains(FileNames.parent(path))) {
        dropped.add(path);
        continue;
      }
      Entry after = change.after();
      Admission admission =
          FileRules.fold(FileNames.name(path)).startsWith(OpenFolder.TEMPORARY)
                  || (links.containsKey(path) && !rules.admitsLink(path, links.get(path), links))
              ? Admission.FORBIDDEN
              : rules.admission(path, isFolder(after == null ? change.before() : after));
      if (admission == Admission.FORBIDDEN || (admission == Admission.CACHE && !admitsCaches)) {
        dropped.add(path);
        screened.refused().add(path);
        continue;
      }
      boolean isPrivate = admission == Admission.SECRET && change.before() == null;
      if (admission == Admission.BESIDE) {
        screened.barred().put(path, Reason.RESERVED);
      } else if (isPrivate && after != null) {
        int mode = isFolder(after) ? 0700 : 0600;
        after =
            new Entry(
                path, after.type(), mode, after.modifiedNanos(), after.content(), after.target());
        screened.barred().put(path, Reason.SECRET);
      }
      screened.changes().add(new Change(path, change.before(), after));
    }
    holdBackRefusedMoves(claimed, dropped, screened);
    return screened;
  }

  /** A file that has moved to a place which is refused here must not be deleted. */
  private static void holdBackRefusedMoves(
      List<Change> claimed, Set<String> dropped, Screened screened) {
    Set<BlobId> refused = new HashSet<>();
    for (Change change : claimed) {
      Entry after = change.after();
      if (after != null && after.size() > 0 && dropped.contains(change.path())) {
        Optional.ofNullable(after.content()).ifPresent(refused::add);
      }
    }
    for (Change change : screened.changes()) {
      Entry before = change.before();
      if (change.after() == null && before != null && refused.contains(before.content())) {
        screened.barred().putIfAbsent(change.path(), Reason.RELATED);
      }
    }
  }

  /** The screened changes. A cache that was not sent gets its old version here as the base. */
  static List<Change> withBases(Screened screened, FileRules rules, LocalFiles here, long sentNanos)
      throws IOException {
    List<Change> changes = new ArrayList<>();
    for (Change change : screened.changes()) {
      boolean isFetched =
          change.before() == null
              && !screened.barred().containsKey(change.path())
              && rules.isCache(change.path(), isFolder(change.after()));
      changes.add(isFetched ? basedOnHere(change, here, sentNanos) : change);
    }
    return changes;
  }

  private static Change basedOnHere(Change change, LocalFiles here, long sentNanos) {
    FileStamp stamp = here.stamp(change.path());
    if (stamp == null || stamp.isFolder() != isFolder(change.after())) {
      return change;
    }
    Entry base = stamp.isFolder() ? change.after() : here.at(change.path()).entry();
    boolean isOld = stamp.isFolder() || stamp.changed() <= sentNanos;
    return isOld ? new Change(change.path(), base, change.after()) : change;
  }

  private Outcome apply(
      Tree sent,
      Screened screened,
      LocalFiles first,
      Traits traits,
      Source source,
      String result,
      long ceiling)
      throws IOException {
    UndoLog log = undo == null ? null : new UndoLog(undo);
    return execute(
        first,
        traits,
        here -> new MergePlan(sent, screened.changes(), screened.barred(), here, suffix),
        writer -> run(writer, source, log, result, ceiling),
        screened.refused());
  }

  private static void run(
      MergeWriter writer, Source source, @Nullable UndoLog log, String result, long ceiling)
      throws IOException {
    Pass pass = new Pass(result, ceiling, writer.stepsToLog(), writer.drafts());
    writer.run(source, log, log == null || pass.steps().isEmpty() ? List.of() : log.append(pass));
  }

  private Outcome execute(
      LocalFiles first,
      Traits traits,
      Function<LocalFiles, MergePlan> planner,
      Parallel.Task<MergeWriter> write,
      List<String> refused)
      throws IOException {
    LocalFiles here = first;
    for (int pass = 1; ; pass++) {
      MergePlan plan = planner.apply(here);
      MergeWriter writer = new MergeWriter(root, plan, here, draftPrefix, durability);
      write.run(writer);
      if (!writer.published().isEmpty()) {
        writer.published().forEach(index::put);
        index.save();
      }
      if (writer.outdated().isEmpty() || pass == PASSES_MAX) {
        Map<String, IOException> failures = new TreeMap<>(writer.failures());
        writer.outdated().forEach(path -> failures.put(path, new FileChangedException(path)));
        Set<String> skipped = writer.skipped();
        Map<String, String> renames = new TreeMap<>(plan.renames());
        List<Change> made =
            plan.accepted().stream().filter(it -> !skipped.contains(it.path())).toList();
        renames.keySet().retainAll(new HashSet<>(made.stream().map(Change::path).toList()));
        return new Outcome(made, renames, plan.conflicts(), failures, refused);
      }
      here = look(traits);
    }
  }

  /** Creates a file from its blocks, or a symlink. */
  static void download(Blocks blocks, OpenFolder folder, String name, Entry entry)
      throws IOException {
    BlobId content = entry.content();
    if (content == null) {
      Symlinks.create(folder.path().resolve(name), Objects.requireNonNull(entry.target()));
      return;
    }
    Blocks fatal = fatal(blocks);
    if (content.size() > UNCHECKED_SIZE_MAX) {
      Folders.requireRoom(folder.path(), FileBlocks.sizeOnDisk(content, fatal));
    }
    try (FileChannel channel = folder.createPrivate(name)) {
      FileBlocks.write(channel, null, content, fatal);
    }
  }

  /** A block that cannot be read ends the merge, since that is no fault of one file. */
  private static Blocks fatal(Blocks blocks) {
    return digest -> {
      try {
        return blocks.read(digest);
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    };
  }

  /** Creates a file or a symlink from one on this machine, and checks its content. */
  static void copy(Path from, boolean mayLink, OpenFolder folder, String name, Entry entry)
      throws IOException {
    UndoLog.duplicate(from, folder.path().resolve(name), mayLink);
    if (entry.content() != null) {
      Hashed hashed = FileBlocks.hash(folder, name, entry.size(), Digest::of);
      if (hashed == null || !hashed.content().equals(entry.content())) {
        throw new IOException("its copy " + from + " has changed");
      }
    }
  }

  private static Entry requireAfter(Change change) {
    return Objects.requireNonNull(change.after());
  }
}
