package io.grapevine.run.merge;

import static io.grapevine.run.merge.MergePlan.haveSameContent;
import static io.grapevine.run.merge.MergePlan.isFolder;
import static io.grapevine.run.merge.MergePlan.isMetadataOnly;
import static io.grapevine.run.merge.UndoLog.isSame;

import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.run.merge.Conflict.Reason;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.merge.UndoLog.Pass;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What has come back while the command still ran, as one merge sees it.
 *
 * <p>A worker always reports its changes against the tree that was sent. But once a version of a
 * file has come early, that version is the base of the three-way merge. For example, {@code log}
 * was not sent, came with 10 lines, and has 20 at the end. The worker's change "nothing to 20
 * lines" would be a conflict, so it is {@linkplain #rebase rebased} to "10 lines to 20 lines". If
 * the worker no longer reports the file, the change is "10 lines to nothing".
 *
 * <p>There is no second record of this: the {@link UndoLog} already tells what each merge wrote.
 * All early merges of one attempt share one pass in it, which has at most two steps for a path. The
 * second one may not have happened, so the version that is on the disk decides.
 *
 * <p>What came from an attempt that was lost may be the only copy of a checkpoint. A later attempt
 * may replace it, but does not delete it by lacking it.
 */
final class EarlyFiles {
  /** The steps of the early merges at each path, the oldest first. */
  private final Map<String, List<Change>> history = new TreeMap<>();

  /** The same, for this attempt only. */
  private final Map<String, List<Change>> ofAttempt = new TreeMap<>();

  /** The paths that are here as an early merge has left them. */
  private final Set<String> untouched = new HashSet<>();

  private final String passName;
  private final MergePlan.Here here;

  /**
   * @param sentNanos tells this submission from those before a {@code retry}, which share the log
   */
  EarlyFiles(List<Pass> passes, Tree sent, long sentNanos, int attempt, MergePlan.Here here) {
    this.here = here;
    passName = prefix(sentNanos) + attempt;
    for (Pass pass : passes) {
      if (pass.result().startsWith(prefix(sentNanos))) {
        pass.steps().forEach(step -> add(history, step));
      }
      if (pass.result().equals(passName)) {
        pass.steps().forEach(step -> add(ofAttempt, step));
      }
    }
    // A file of the user does not become the run's by having had the same content.
    history
        .values()
        .removeIf(
            steps ->
                steps.stream().allMatch(MergePlan::isMetadataOnly)
                    && !haveSameContent(
                        steps.getFirst().before(), sent.entry(steps.getFirst().path())));
    history.forEach(
        (path, steps) -> {
          if (steps.stream().anyMatch(step -> here.at(path).holds(step.after()))) {
            untouched.add(path);
          }
        });
  }

  private static String prefix(long sentNanos) {
    return "early " + sentNanos + " ";
  }

  private static void add(Map<String, List<Change>> byPath, Change step) {
    byPath.computeIfAbsent(step.path(), _ -> new ArrayList<>(2)).add(step);
  }

  /** Whether anything of this submission has come early. */
  static boolean exist(List<Pass> passes, long sentNanos) {
    return passes.stream().anyMatch(pass -> pass.result().startsWith(prefix(sentNanos)));
  }

  /** The paths that are here as an early merge has left them, so they are no edits of the user. */
  Set<String> untouched() {
    return untouched;
  }

  /** Whether an early merge wrote this version, so that an undo has no need of it. */
  boolean wrote(Entry entry) {
    return !isOriginal(entry)
        && history.getOrDefault(entry.path(), List.of()).stream()
            .anyMatch(step -> haveSameContent(step.after(), entry));
  }

  /** Whether an early merge has replaced this version, so that the log has kept it. */
  boolean isOriginal(Entry entry) {
    List<Change> steps = history.get(entry.path());
    return steps != null && haveSameContent(steps.getFirst().before(), entry);
  }

  /**
   * Gives each change the base that it has here, and adds those that take back what came early.
   *
   * @param claimed from the sent tree to the worker's version
   * @param isKnown whether the worker has looked at a path, so that its silence means "as sent"
   * @param movesTimes whether a file that is here already gets its time anew
   */
  List<Change> rebase(List<Change> claimed, Predicate<String> isKnown, boolean movesTimes) {
    Map<String, Change> changes = new TreeMap<>();
    claimed.forEach(change -> changes.put(change.path(), change));
    history.forEach(
        (path, steps) -> {
          Change theirs = changes.get(path);
          Entry original = steps.getFirst().before();
          Entry base = base(path, steps);
          if (theirs == null) {
            if (untouched.contains(path)
                && ofAttempt.containsKey(path)
                && isKnown.test(path)
                && !Objects.equals(base, original)) {
              changes.put(path, new Change(path, base, original));
            }
          } else if ((base != null || theirs.after() != null)
              && (untouched.contains(path) || !here.at(path).holds(original))) {
            Change rebased = new Change(path, base, theirs.after());
            boolean isDone = !movesTimes && differsOnlyInTime(rebased);
            changes.put(path, isDone ? new Change(path, base, base) : rebased);
          }
        });
    return List.copyOf(changes.values());
  }

  private @Nullable Entry base(String path, List<Change> steps) {
    for (Change step : steps.reversed()) {
      if (here.at(path).holds(step.after())) {
        return step.after();
      }
    }
    return steps.getLast().after();
  }

  private static boolean differsOnlyInTime(Change change) {
    Entry before = change.before();
    Entry after = change.after();
    return before != null
        && after != null
        && isMetadataOnly(change)
        && before.mode() == after.mode();
  }

  /**
   * The pass that stands for all early merges of this attempt, with the one that is about to begin.
   *
   * @param incoming the rebased changes. Their modes are logged, so that a {@code chmod} of the
   *     user remains a difference from the base
   */
  Pass passWith(List<Change> steps, List<Change> incoming, List<String> drafts) {
    Map<String, @Nullable Entry> theirs = new HashMap<>();
    // Temporary files come and go, and must not make the pass grow for ever.
    ofAttempt
        .entrySet()
        .removeIf(
            it ->
                it.getValue().getFirst().before() == null
                    && it.getValue().getLast().after() == null
                    && !here.at(it.getKey()).isPresent());
    incoming.forEach(change -> theirs.put(change.path(), change.after()));
    for (Change step : steps) {
      if (Objects.equals(step.before(), step.after())) {
        continue;
      }
      String path = step.path();
      List<Change> earlier = ofAttempt.getOrDefault(path, List.of());
      List<Change> chain = new ArrayList<>(2);
      if (earlier.stream().anyMatch(it -> isSame(it.after(), step.before()))) {
        chain.add(new Change(path, earlier.getFirst().before(), step.before()));
      }
      chain.add(new Change(path, step.before(), withModeOf(theirs.get(path), step.after())));
      ofAttempt.put(path, chain);
    }
    return new Pass(
        passName, 0, ofAttempt.values().stream().flatMap(List::stream).toList(), drafts);
  }

  private static @Nullable Entry withModeOf(@Nullable Entry model, @Nullable Entry it) {
    return model == null || it == null
        ? it
        : new Entry(
            it.path(), it.type(), model.mode(), it.modifiedNanos(), it.content(), it.target());
  }

  /**
   * Tells the outcome of the last merge as that of the whole run, as if nothing had come early.
   *
   * @param claimed the changes before {@link #rebase}
   * @param rebased the changes after it
   */
  Outcome sinceSent(Outcome last, List<Change> claimed, List<Change> rebased) {
    if (history.isEmpty()) {
      return last;
    }
    Set<String> accepted = new HashSet<>();
    last.changes().forEach(change -> accepted.add(change.path()));
    rebased.stream()
        .filter(change -> Objects.equals(change.before(), change.after()))
        .forEach(change -> accepted.add(change.path()));
    List<Change> changes =
        claimed.stream()
            .filter(it -> accepted.contains(it.path()) && !Objects.equals(it.before(), it.after()))
            .sorted(Comparator.comparing(Change::path))
            .toList();
    Set<String> paths = new HashSet<>(claimed.stream().map(Change::path).toList());
    Map<String, String> renames = new TreeMap<>(last.renames());
    renames.values().retainAll(paths);
    List<Conflict> conflicts = new ArrayList<>(last.conflicts());
    for (String path : untouched.stream().sorted().toList()) {
      List<Change> steps = Objects.requireNonNull(history.get(path));
      Entry base = base(path, steps);
      boolean isLeftOver = !paths.contains(path) && !ofAttempt.containsKey(path);
      if (isLeftOver && !isFolder(base) && !isSame(base, steps.getFirst().before())) {
        conflicts.add(new Conflict(path, Reason.LEFT_OVER, null));
      }
    }
    return new Outcome(changes, renames, conflicts, last.failures(), last.refused());
  }
}
