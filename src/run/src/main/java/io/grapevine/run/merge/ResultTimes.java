package io.grapevine.run.merge;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.run.folder.FileStamp;
import io.grapevine.run.folder.OpenFolder;
import io.grapevine.run.folder.Parallel;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.rules.FileRules;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongUnaryOperator;

/**
 * Translates the modification times of a run's files from the worker's clock to this one, so that
 * {@code make} decides as if the command had run here.
 *
 * <p>Three things must hold. The files keep their order. They are newer than all that was sent,
 * since they were made from it. They are older than the first edit that the user has made
 * meanwhile, since the run has not seen that edit, and they are not in the future.
 *
 * <p>Times that satisfy this stay as they are. That is the usual case, and it keeps them comparable
 * with the caches that stay on the worker. Otherwise they are shifted together, and if they still
 * do not fit, they are spread evenly over the interval. For example, sources of 9:00 are built from
 * 9:05 to 9:30, and one of them is edited here at 9:10: the results get times between 9:00 and
 * 9:10.
 *
 * <p>A time that the command has set or preserved, as {@code tar}, {@code mv} and {@code touch -d}
 * do, is no reading of the worker's clock, and stays as it is. All times are in nanoseconds.
 */
final class ResultTimes {
  private final Tree sent;
  private final List<Change> changes;
  private final long now;
  private final long[] written;
  private final long floor;

  ResultTimes(Tree sent, RunChanges run, List<Change> changes, long now) {
    this.sent = sent;
    this.changes = changes;
    this.now = now;
    Set<Long> times = new HashSet<>();
    for (Change change : changes) {
      Entry after = change.after();
      if (after != null && after.content() != null && run.isDuringRun(after.modifiedNanos())) {
        times.add(after.modifiedNanos());
      }
    }
    long newest = 0;
    for (Entry entry : times.isEmpty() ? List.<Entry>of() : sent.entries()) {
      times.remove(entry.modifiedNanos());
      newest = entry.modifiedNanos() > now ? newest : Math.max(newest, entry.modifiedNanos());
    }
    floor = newest;
    written = times.stream().mapToLong(Long::longValue).toArray();
  }

  /**
   * Finds the newest time that a result may have. This costs one {@code stat} for each file that
   * was sent, if the run has written any.
   *
   * @param early the paths that the run has written here already
   */
  long ceiling(Path root, FileRules rules, MergePlan.Here here, Set<String> early)
      throws IOException {
    long ceiling = Math.max(now, floor + written.length);
    if (written.length == 0) {
      return ceiling;
    }
    Map<String, Long> edits = edits(root, sent, floor, rules);
    edits.keySet().removeAll(early);
    for (Change change : changes) {
      if (edits.containsKey(change.path())
          && !MergePlan.isMetadataOnly(change)
          && here.at(change.path()).holds(change.after())) {
        edits.remove(change.path());
      }
    }
    return edits.values().stream().mapToLong(edit -> edit - 1).reduce(ceiling, Math::min);
  }

  /** The times of the files in the sent directories that are new or changed since the floor. */
  static Map<String, Long> edits(Path root, Tree sent, long floor, FileRules rules)
      throws IOException {
    List<String> folders = new ArrayList<>(List.of(""));
    for (Entry entry : sent.entries()) {
      if (MergePlan.isFolder(entry) && !FileRules.isGit(entry.path())) {
        folders.add(entry.path());
      }
    }
    Map<String, Long> edits = new ConcurrentHashMap<>();
    Parallel.forEach(folders, folder -> findEdits(root, sent, floor, folder, rules, edits));
    return edits;
  }

  private static void findEdits(
      Path root, Tree sent, long floor, String path, FileRules rules, Map<String, Long> edits)
      throws IOException {
    try (OpenFolder folder = OpenFolder.of(root, path)) {
      folder.forEachName(
          name -> {
            FileStamp stamp = folder.stamp(name);
            if (stamp == null || !stamp.isFile() || stamp.modified() < floor) {
              return;
            }
            String file = FileNames.join(path, name);
            Entry base = sent.entry(file);
            if (base == null
                ? !name.startsWith(OpenFolder.TEMPORARY)
                    && rules.admission(file, false) == FileRules.Admission.ALLOWED
                    && !rules.isCache(file, false)
                : base.modifiedNanos() != stamp.modified()) {
              edits.put(file, stamp.modified());
            }
          });
    } catch (IOException gone) {
      Parallel.checkInterrupt();
    }
  }

  /** The changes with the times that they get here. */
  List<Change> translate(long ceiling) {
    return translate(changes, fit(written, floor, ceiling));
  }

  /** The changes with the times that {@link #fit} gives them. */
  static List<Change> translate(List<Change> changes, LongUnaryOperator fit) {
    List<Change> timed = new ArrayList<>();
    for (Change change : changes) {
      Entry it = change.after();
      if (it != null) {
        long time = fit.applyAsLong(it.modifiedNanos());
        it = new Entry(it.path(), it.type(), it.mode(), time, it.content(), it.target());
      }
      timed.add(new Change(change.path(), change.before(), it));
    }
    return timed;
  }

  /**
   * Returns the translation, which leaves all other times alone.
   *
   * @param written the times that the worker's clock gave to files during the run
   * @param floor the newest time of a file that was sent
   * @param ceiling the newest time that a result may have. It prevails over the floor, because a
   *     needless build is better than a missed one
   */
  static LongUnaryOperator fit(long[] written, long floor, long ceiling) {
    long[] times = Arrays.stream(written).distinct().sorted().toArray();
    if (times.length == 0 || (times[0] >= floor && times[times.length - 1] <= ceiling)) {
      return time -> time;
    }
    long last = times[times.length - 1];
    long span = last - times[0];
    boolean canShift = span >= 0 && span < ceiling - floor;
    long step = Math.max(1, (ceiling - floor) / times.length);
    return time -> {
      int rank = Arrays.binarySearch(times, time);
      if (rank < 0) {
        return time;
      }
      return ceiling - (canShift ? last - time : (times.length - 1 - rank) * step);
    };
  }
}
