package io.grapevine.run.merge;

import static io.grapevine.run.merge.MergePlan.isFolder;

import io.grapevine.files.Blocks;
import io.grapevine.files.BulkSync;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.merge.Conflict.Reason;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.merge.LocalFiles.Traits;
import io.grapevine.run.merge.MergeWriter.Durability;
import io.grapevine.run.merge.MergeWriter.Source;
import io.grapevine.run.merge.SweepJournal.Arrived;
import io.grapevine.run.merge.SweepJournal.Event;
import io.grapevine.run.merge.SweepJournal.Retracted;
import io.grapevine.run.merge.SweepJournal.Settled;
import io.grapevine.run.merge.SweepSource.LostException;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.rules.FileRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Brings the files of a sweep's items into the user's directory, where a loop would have put them.
 *
 * <p>A path that one item changes is merged as for a single run. A path that several items write is
 * {@linkplain SweepClaims contested}: each version goes to the directory of its item, and the path
 * stays as it was. Items arrive one by one, so a contest may be found late. For example, item
 * {@code a} writes {@code mp3/a.mp3} and {@code report.txt}, and both land. Then item {@code b}
 * writes {@code mp3/b.mp3} and {@code report.txt}. The first lands, the reports become {@code
 * run-10/a/report.txt} and {@code run-10/b/report.txt}, and the user's old report is restored.
 *
 * <p>It works as a reconciliation loop. {@link #record} and {@link #retract} only append to the
 * {@link SweepJournal}. Its events determine where each change belongs, and which changes are
 * <em>due</em> because they may not be there yet. {@link #settle} makes the due changes of all
 * items in three merges: it writes into the items' directories, takes back from the project what
 * has lost its path (a partial undo from the {@link UndoLog}), and merges the rest. Each of these
 * is safe to repeat, so any process can continue after a crash. The cost of a call follows the due
 * changes, and not the size of the project or the number of earlier items.
 *
 * <p>For one thread at a time. The caller must keep other processes from working on the same run.
 */
public final class SweepMerge {
  /** In an item's directory, has its files from outside the directory in which it started. */
  private static final String REST_OF_PROJECT = "_project";

  /**
   * Where a sweep keeps its files.
   *
   * @param run its name, such as "run-10", which is also that of its directory of results
   * @param start the directory in which it started, from the root. It has that directory
   * @param itemFolders the name of each item's directory in there
   * @param journal a file outside the project
   * @param undo a directory outside the project, as for a single run
   */
  public record Layout(
      String run, String start, List<String> itemFolders, Path journal, Path undo) {}

  /**
   * The result of one item. Items count from 0.
   *
   * @param changes its blocks are not used, see {@link Contents}
   * @param ownPaths what it may delete, with all that is below
   * @param staysApart whether all its files go to its own directory
   */
  public record ItemResult(
      int item, RunChanges changes, FileRules rules, Set<String> ownPaths, boolean staysApart) {}

  /** Gives access to the files of results. */
  public interface Contents {
    /** Makes the files of a result readable. Returns false if no machine has them any more. */
    boolean fetch(int item, String result) throws IOException;

    /** The blocks of files of fetched results. They are read in about this order. */
    Blocks blocks(List<BlobId> files);
  }

  /**
   * What one call has done. All paths are relative to the root.
   *
   * @param changes those that were made in the project
   * @param failures why each path could not be written. The next {@link #settle} tries again
   * @param lost the paths whose content no machine has any more
   */
  public record Progress(
      List<Change> changes, Map<String, IOException> failures, Set<String> lost) {}

  /**
   * What the whole sweep has done. All paths are relative to the root, and sorted.
   *
   * @param outcome of the merge into the project
   * @param contested the topmost paths that several items have written
   * @param spared the topmost paths that items have deleted without owning them
   * @param apart the files in the directories of the items
   */
  public record Summary(
      Outcome outcome, List<String> contested, List<String> spared, List<Change> apart) {}

  /** A change that an item has made. */
  record Write(Arrived owner, Change change) {}

  private final Path root;
  private final Layout layout;
  private final Tree sent;
  private final long sentNanos;
  private final Contents contents;
  private final Durability durability;
  private final FolderMerge project;
  private final FolderMerge results;
  private final String resultsPath;
  private final SweepJournal journal;
  private final UndoLog log;
  private @Nullable SweepScreen screen;

  // All that follows is a function of the journal's events.
  private final SweepClaims claims = new SweepClaims();
  private final Map<Integer, Arrived> arrivals = new TreeMap<>();
  private final Set<Integer> retracted = new HashSet<>();
  private final Map<Integer, Set<Change>> due = new TreeMap<>();
  private final Map<String, Conflict> conflicts = new TreeMap<>();

  /**
   * @param sent the tree from which the items started, with the files of all of them
   * @param sentNanos as for {@link FolderMerge#merge}
   */
  public SweepMerge(
      Path root, FolderIndex index, Layout layout, Tree sent, long sentNanos, Contents contents) {
    this(root, index, layout, sent, sentNanos, contents, BulkSync::sync);
  }

  SweepMerge(
      Path root,
      FolderIndex index,
      Layout layout,
      Tree sent,
      long sentNanos,
      Contents contents,
      Durability durability) {
    this.root = root;
    this.layout = layout;
    this.sent = sent;
    this.sentNanos = sentNanos;
    this.contents = contents;
    this.durability = durability;
    resultsPath = FileNames.join(layout.start(), layout.run());
    project = new FolderMerge(root, index, layout.run(), layout.undo(), durability);
    results =
        new FolderMerge(
            root.resolve(resultsPath), new FolderIndex(null), layout.run(), null, durability);
    journal = new SweepJournal(layout.journal());
    log = new UndoLog(layout.undo());
  }

  /**
   * Notes results durably, for {@link #settle}. One that is known already is ignored. A new result
   * of an item replaces the files in its directory.
   */
  public void record(List<ItemResult> arrived) throws IOException {
    catchUp();
    List<ItemResult> news = arrived.stream().filter(this::isNew).toList();
    if (news.isEmpty()) {
      return;
    }
    Traits traits = project.traits();
    LocalFiles here = project.look(traits);
    screen = screen == null ? new SweepScreen(root, sent, sentNanos, traits.nowNanos()) : screen;
    screen.findCeiling(news.getFirst().rules(), log, traits.nowNanos());
    List<Event> events = new ArrayList<>();
    for (ItemResult result : news) {
      events.add(screen.screen(result, here));
    }
    clearFolders(
        news.stream().map(it -> arrivals.get(it.item())).filter(Objects::nonNull).toList());
    durability.sync(journal.append(events));
    catchUp();
  }

  private boolean isNew(ItemResult result) {
    Arrived known = arrivals.get(result.item());
    if (known == null) {
      Tree outputs = result.changes().outputs();
      return outputs.entry("files") != null || outputs.entry("deleted") != null;
    }
    return !known.result().equals(result.changes().id()) || retracted.contains(result.item());
  }

  /** What an earlier try has left would pass for a result of this one. The user's edits stay. */
  private void clearFolders(List<Arrived> replaced) throws IOException {
    Map<String, Change> removals = new HashMap<>();
    for (Arrived old : replaced) {
      for (Change change : old.changes().values()) {
        Entry entry = isApart(old, change) ? placeOf(old, change).orElse(null) : null;
        if (entry != null) {
          removals.put(entry.path(), new Change(entry.path(), entry, null));
          for (String parent : SweepClaims.parentsOf(entry.path())) {
            removals.put(parent, new Change(parent, Entry.folder(parent), null));
          }
        }
      }
    }
    if (!removals.isEmpty() && hasResultsFolder()) {
      results.remove(removals.values());
    }
  }

  /**
   * Notes that the files of these items belong in their own directories, for {@link #settle}. The
   * items can then run again from the project as it was, and nothing that they have saved is lost.
   *
   * @return the number of these items that had changed the project
   */
  public int retract(Collection<Integer> items) throws IOException {
    catchUp();
    List<Arrived> known = items.stream().map(arrivals::get).filter(Objects::nonNull).toList();
    long count =
        known.stream()
            .filter(it -> it.changes().values().stream().anyMatch(one -> !isApart(it, one)))
            .count();
    if (!known.isEmpty()) {
      durability.sync(journal.append(known.stream().map(it -> new Retracted(it.item())).toList()));
    }
    return (int) count;
  }

  /** Makes the changes that are due. A file that cannot be written holds back no other one. */
  public Progress settle() throws IOException {
    catchUp();
    return reconcile(new TreeMap<>(due));
  }

  /** Like {@link #settle}, and also repeats the changes that the user has deleted or undone. */
  public Progress restore() throws IOException {
    catchUp();
    Map<Integer, Set<Change>> work = new TreeMap<>();
    LocalFiles here = project.look(project.traits());
    for (Arrived arrival : arrivals.values()) {
      Set<Change> missing = new HashSet<>(due.getOrDefault(arrival.item(), Set.of()));
      for (Change change : arrival.changes().values()) {
        if (isMissing(arrival, change, here)) {
          missing.add(change);
        }
      }
      if (!missing.isEmpty()) {
        work.put(arrival.item(), missing);
      }
    }
    return reconcile(work);
  }

  private boolean isMissing(Arrived owner, Change change, LocalFiles here) {
    if (!isApart(owner, change)) {
      return !MergePlan.isMetadataOnly(change) && here.at(change.path()).holds(change.before());
    }
    Optional<Entry> place = placeOf(owner, change);
    return place.isPresent() && here.stamp(resultsPath + "/" + place.get().path()) == null;
  }

  private Progress reconcile(Map<Integer, Set<Change>> work) throws IOException {
    Progress progress = new Progress(new ArrayList<>(), new TreeMap<>(), new TreeSet<>());
    if (work.isEmpty()) {
      return progress;
    }
    MergeWriter.discard(root, log.lastDrafts());
    List<Write> apart = new ArrayList<>();
    List<Write> granted = new ArrayList<>();
    work.forEach(
        (item, changes) -> {
          Arrived owner = Objects.requireNonNull(arrivals.get(item));
          changes.forEach(it -> (isApart(owner, it) ? apart : granted).add(new Write(owner, it)));
        });
    Set<Integer> failed = writeApart(apart, progress);
    // A version leaves the project only when its copy is safe.
    apart.removeIf(write -> failed.contains(write.owner().item()));
    Map<String, Conflict> found = new HashMap<>();
    for (Outcome outcome : List.of(withdraw(apart), land(granted, progress))) {
      outcome.conflicts().forEach(conflict -> found.put(conflict.path(), conflict));
      outcome.failures().forEach((path, failure) -> note(path, failure, progress));
    }
    List<Settled> settled = new ArrayList<>();
    work.forEach(
        (item, changes) -> {
          Set<String> paths = withContext(changes);
          List<Conflict> own = paths.stream().map(found::get).filter(Objects::nonNull).toList();
          // The copy beside a conflict has a path of its own, so any failure may be that of a copy.
          boolean isWhole =
              own.isEmpty()
                  ? paths.stream().noneMatch(progress.failures()::containsKey)
                  : progress.failures().isEmpty();
          if (isWhole && !failed.contains(item)) {
            settled.add(new Settled(item, own));
          }
        });
    durability.sync(journal.append(settled));
    return progress;
  }

  private static void note(String path, IOException failure, Progress progress) {
    if (failure instanceof LostException) {
      progress.lost().add(path);
    } else {
      progress.failures().put(path, failure);
    }
  }

  /** Returns the items of which a file could not be written. */
  private Set<Integer> writeApart(List<Write> writes, Progress progress) throws IOException {
    Map<String, Change> moved = new HashMap<>();
    Map<String, Reason> barred = new HashMap<>();
    for (Write write : writes) {
      Entry entry = placeOf(write.owner(), write.change()).orElse(null);
      Reason bar = write.owner().barred().get(write.change().path());
      if (entry != null) {
        moved.put(entry.path(), new Change(entry.path(), null, entry));
        barred.compute(entry.path(), (_, _) -> bar);
      }
    }
    Set<Integer> failed = new HashSet<>();
    if (moved.isEmpty()) {
      return failed;
    } else if (!hasResultsFolder()) {
      throw new IOException(layout.run() + " is not a directory. Move it away.");
    }
    Outcome outcome =
        results.write(Tree.EMPTY, moved.values(), barred, null, steps -> source(writes, steps));
    Set<String> folders = new HashSet<>();
    outcome
        .failures()
        .forEach(
            (path, failure) -> {
              note(resultsPath + "/" + path, failure, progress);
              if (!(failure instanceof LostException)) {
                String top = path.split("/", 2)[0];
                // If the user has put a file in the way, the merge writes to "a.run-10" instead.
                folders.addAll(List.of(top, top.replaceFirst("\\.run-[\\d.]+$", "")));
              }
            });
    for (Write write : writes) {
      if (folders.contains(layout.itemFolders().get(write.owner().item()))) {
        failed.add(write.owner().item());
      }
    }
    return failed;
  }

  /** Takes back what the undo log has for these changes, unless another item has their path. */
  private Outcome withdraw(List<Write> writes) throws IOException {
    Set<String> paths = new TreeSet<>();
    for (String path : withContext(writes.stream().map(Write::change).toList())) {
      if (!claims.isGranted(path)) {
        paths.add(path);
        Optional.ofNullable(conflicts.get(path)).map(Conflict::copy).ifPresent(paths::add);
      }
    }
    List<Change> back = paths.stream().map(log::inverse).filter(Objects::nonNull).toList();
    return back.isEmpty() ? Outcome.NONE : project.revert(log, back);
  }

  private Outcome land(List<Write> writes, Progress progress) throws IOException {
    Map<String, Change> changes = new HashMap<>();
    Map<String, Reason> barred = new HashMap<>();
    for (Write write : writes) {
      String path = write.change().path();
      changes.put(path, write.change());
      barred.compute(path, (_, _) -> write.owner().barred().get(path));
    }
    if (changes.isEmpty()) {
      return Outcome.NONE;
    }
    // On a disk that ignores case, a plan reads all of its base. So it gets only what it needs.
    List<Entry> base =
        withContext(changes.values()).stream().map(sent::entry).filter(Objects::nonNull).toList();
    Outcome outcome =
        project.write(Tree.of(base), changes.values(), barred, log, steps -> source(writes, steps));
    progress.changes().addAll(outcome.changes());
    return outcome;
  }

  /** The paths that a plan for these changes looks at: theirs, parents, and database files. */
  private static Set<String> withContext(Collection<Change> changes) {
    Set<String> paths = new HashSet<>();
    for (Change change : changes) {
      paths.add(change.path());
      paths.addAll(SweepClaims.parentsOf(change.path()));
      paths.addAll(MergePlan.relativesOf(change.path()));
    }
    return paths;
  }

  private Source source(List<Write> writes, List<Change> steps) throws IOException {
    return new SweepSource(root, project, contents, writes, steps);
  }

  /**
   * Returns a tree without the new entries that items have put into the project, as far as they are
   * unchanged. The items of a retry then start as the others did.
   */
  public Tree withoutResults(Tree tree) throws IOException {
    catchUp();
    return tree.filter(
        path -> {
          Change back = log.inverse(path);
          return back == null
              || back.after() != null
              || !MergePlan.haveSameContent(back.before(), tree.entry(path));
        });
  }

  /** Sums up all events. */
  public Summary summary() throws IOException {
    catchUp();
    Map<String, Change> landed = new TreeMap<>();
    List<Change> apart = new ArrayList<>();
    Set<String> refused = new TreeSet<>();
    Set<String> spared = new TreeSet<>();
    for (Arrived arrival : arrivals.values()) {
      refused.addAll(arrival.refused());
      spared.addAll(arrival.spared());
      for (Change change : arrival.changes().values()) {
        String path = change.path();
        if (isApart(arrival, change)) {
          Optional<Entry> place = placeOf(arrival, change);
          place.ifPresent(it -> apart.add(new Change(resultsPath + "/" + it.path(), null, it)));
          if (place.isEmpty() && change.after() != null && change.after().target() != null) {
            refused.add(path);
          }
        } else if (!conflicts.containsKey(path) && !Folders.isBelow(path, conflicts.keySet())) {
          landed.put(path, change);
        }
      }
    }
    spared.removeIf(landed::containsKey);
    Outcome outcome =
        new Outcome(
            List.copyOf(landed.values()),
            Map.of(),
            List.copyOf(conflicts.values()),
            Map.of(),
            List.copyOf(refused));
    return new Summary(outcome, claims.contested(), List.copyOf(spared), apart);
  }

  private boolean isApart(Arrived owner, Change change) {
    return retracted.contains(owner.item()) || claims.isContested(change.path());
  }

  /**
   * The entry that a change leaves in the directory of results. An item's directory stands for the
   * one in which the command started. Empty for a deletion, and for a link that would lead outside.
   */
  private Optional<Entry> placeOf(Arrived owner, Change change) {
    Entry after = change.after();
    String start = layout.start().isEmpty() ? "" : layout.start() + "/";
    String path = change.path();
    if (after == null || (isFolder(after) && start.startsWith(path + "/"))) {
      return Optional.empty();
    }
    String inner =
        path.startsWith(start) ? path.substring(start.length()) : REST_OF_PROJECT + "/" + path;
    try {
      return Optional.of(after.at(layout.itemFolders().get(owner.item()) + "/" + inner));
    } catch (IllegalArgumentException leadsOutside) {
      return Optional.empty();
    }
  }

  private boolean hasResultsFolder() {
    return Files.isDirectory(root.resolve(resultsPath), LinkOption.NOFOLLOW_LINKS);
  }

  private void catchUp() throws IOException {
    log.catchUp();
    for (Event event : journal.readNew()) {
      switch (event) {
        case Arrived arrival -> apply(arrival);
        case Retracted(int item) -> {
          Arrived arrival = Objects.requireNonNull(arrivals.get(item));
          claims.release(item, arrival.changes().values());
          arrival.changes().values().stream()
              .filter(change -> !isApart(arrival, change))
              .forEach(dueOf(item)::add);
          retracted.add(item);
        }
        case Settled(int item, List<Conflict> found) -> {
          dueOf(item).forEach(change -> conflicts.remove(change.path()));
          due.remove(item);
          found.forEach(conflict -> conflicts.put(conflict.path(), conflict));
        }
      }
    }
  }

  private void apply(Arrived arrival) {
    Arrived old = arrivals.put(arrival.item(), arrival);
    if (old != null) {
      claims.release(old.item(), old.changes().values());
    }
    due.put(arrival.item(), new HashSet<>(arrival.changes().values()));
    if (arrival.staysApart()) {
      retracted.add(arrival.item());
    } else {
      retracted.remove(arrival.item());
      claims.add(arrival.item(), arrival.changes().values()).forEach(this::displace);
    }
  }

  private void displace(String path, Set<Integer> losers) {
    for (int item : losers) {
      var changes = Objects.requireNonNull(arrivals.get(item)).changes();
      Optional.ofNullable(changes.get(path)).ifPresent(dueOf(item)::add);
      // "0" is the character after the slash.
      dueOf(item).addAll(changes.subMap(path + "/", path + "0").values());
    }
  }

  private Set<Change> dueOf(int item) {
    return due.computeIfAbsent(item, _ -> new HashSet<>());
  }
}
