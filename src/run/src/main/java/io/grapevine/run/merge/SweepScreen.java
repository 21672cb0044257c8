package io.grapevine.run.merge;

import static io.grapevine.run.merge.MergePlan.isFolder;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.merge.FolderMerge.Screened;
import io.grapevine.run.merge.SweepJournal.Arrived;
import io.grapevine.run.merge.SweepMerge.ItemResult;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.rules.FileRules;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;

/**
 * Turns what workers say about the items of one sweep into the changes that these may make here.
 *
 * <p>The {@link FileRules} apply as for a single run, and an item may delete only its own files.
 * The times follow {@link ResultTimes}, which needs a {@code stat} of each sent file to find the
 * user's first edit. For a sweep that search is repeated only so often that it takes a twentieth of
 * the time. In between, no result gets a time after the last search, so none is newer than an edit.
 */
final class SweepScreen {
  private static final int SEARCH_PAUSE_FACTOR = 20;

  private final Path root;
  private final Tree sent;
  private final long sentNanos;
  private final Set<Long> sentTimes = new HashSet<>();
  private long floor;
  private long ceiling;
  private long nextSearchAt = System.nanoTime();

  /**
   * @param sentNanos as for {@link FolderMerge#merge}
   * @param nowNanos the clock of the project's file system
   */
  SweepScreen(Path root, Tree sent, long sentNanos, long nowNanos) {
    this.root = root;
    this.sent = sent;
    this.sentNanos = sentNanos;
    for (Entry entry : sent.entries()) {
      sentTimes.add(entry.modifiedNanos());
      floor = entry.modifiedNanos() > nowNanos ? floor : Math.max(floor, entry.modifiedNanos());
    }
  }

  /**
   * Looks for the user's first edit, if that is due.
   *
   * @param log tells the files that the sweep has written from those of the user
   */
  void findCeiling(FileRules rules, UndoLog log, long nowNanos) throws IOException {
    long began = System.nanoTime();
    if (began - nextSearchAt < 0) {
      return;
    }
    long newest = Math.max(nowNanos, floor + 1);
    for (Map.Entry<String, Long> edit : ResultTimes.edits(root, sent, floor, rules).entrySet()) {
      Change back = log.inverse(edit.getKey());
      Entry ours = back == null ? null : back.before();
      if (ours == null || ours.modifiedNanos() != edit.getValue()) {
        newest = Math.min(newest, edit.getValue() - 1);
      }
    }
    ceiling = newest;
    nextSearchAt = began + SEARCH_PAUSE_FACTOR * (System.nanoTime() - began);
  }

  /** Call {@link #findCeiling} first. */
  Arrived screen(ItemResult result, LocalFiles here) throws IOException {
    RunChanges run = result.changes();
    Screened screened = FolderMerge.screen(run.since(sent), result.rules(), false);
    NavigableMap<String, Change> changes = new TreeMap<>();
    List<Change> based = FolderMerge.withBases(screened, result.rules(), here, sentNanos);
    ResultTimes.translate(based, times(run, based)).forEach(it -> changes.put(it.path(), it));
    Set<String> spared = new HashSet<>();
    for (Change change : changes.values()) {
      if (change.after() == null && !mayDelete(change.path(), result.ownPaths(), changes)) {
        spared.add(change.path());
      }
    }
    changes.keySet().removeAll(spared);
    List<String> topmost = new ArrayList<>(spared);
    topmost.removeIf(path -> spared.contains(FileNames.parent(path)));
    return new Arrived(
        result.item(),
        run.id(),
        changes,
        screened.barred(),
        screened.refused(),
        topmost,
        result.staysApart());
  }

  private LongUnaryOperator times(RunChanges run, List<Change> changes) {
    long[] written =
        changes.stream()
            .map(Change::after)
            .filter(after -> after != null && after.content() != null)
            .mapToLong(Entry::modifiedNanos)
            .filter(time -> run.isDuringRun(time) && !sentTimes.contains(time))
            .toArray();
    return ResultTimes.fit(written, floor, ceiling);
  }

  /** A stale write-ahead log would corrupt the database that the item has written, so it may go. */
  private static boolean mayDelete(String path, Set<String> own, Map<String, Change> changes) {
    String database = MergePlan.databaseOf(path);
    Change written = database.equals(path) ? null : changes.get(database);
    return own.contains(path)
        || own.contains(database)
        || Folders.isBelow(path, own)
        || (written != null && written.after() != null && !isFolder(written.after()));
  }
}
