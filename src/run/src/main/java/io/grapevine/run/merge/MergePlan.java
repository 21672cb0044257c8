package io.grapevine.run.merge;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.os.OperatingSystem;
import io.grapevine.run.folder.OpenFolder;
import io.grapevine.run.merge.Conflict.Reason;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.text.Normalizer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The decisions of a three-way merge. The plan is a pure function of what was sent (the base), what
 * a run has made of it, and what is here now. {@link MergeWriter} carries it out.
 *
 * <p>Each path is decided as in version control, with whole files as the unit:
 *
 * <ul>
 *   <li>If it is here as it is there, nothing is left to do. That makes a merge safe to repeat.
 *   <li>If it is here as it was sent, it gets the run's version, or is deleted.
 *   <li>Otherwise it is a {@link Conflict}. It stays, and the run's version is written beside it.
 * </ul>
 *
 * <p>Mode and time are merged separately from the content, so a {@code chmod +x} here survives new
 * content from there.
 *
 * <p>Some changes are only right together. They are the edges of a graph, along which a conflict
 * spreads: between a SQLite database and its sidecar files, between both ends of a rename, from a
 * file to the removal of its directory, and from a new directory to its content. For example, the
 * run moves {@code src/a} to {@code lib/a} and removes {@code src}, while the user edits {@code
 * src/a}. Then {@code src/a} and {@code src} stay, and the run's file becomes {@code lib/a.run-7}.
 *
 * <p>A name that this system cannot have is treated as a conflict, so the file is neither lost nor
 * in the way. Its copy gets a similar name.
 *
 * <p>An undo is the same plan for the inverse changes, without copies.
 */
final class MergePlan {
  /** SQLite reads these files as part of the database whose name they extend. */
  private static final List<String> SIDECARS = List.of("-wal", "-shm", "-journal");

  private static final int NAME_BYTES_MAX = 255;

  /** The directory into which the changes are merged. */
  interface Here {
    /** A path below a symlink or a file is absent. */
    Local at(String path);

    /** Whether a path is a file that has further names, maybe outside the directory. */
    default boolean isHardLink(String path) {
      return false;
    }

    /**
     * Whether the user may not enter the directory of a path, so that every name there seems taken.
     */
    default boolean isHidden(String path) {
      return false;
    }

    /** The names in a directory. */
    Collection<String> names(String folder);

    /** Whether names that differ only in case or in Unicode normalization are the same file. */
    boolean foldsCase();

    /** Whether the disk stores permission bits. */
    boolean hasModes();

    /** It decides which names are possible. */
    OperatingSystem system();
  }

  /**
   * What is at a path here.
   *
   * @param entry null if it is absent, or if no tree could hold it: a FIFO, an unreadable file, a
   *     symlink that leads outside
   */
  record Local(boolean isPresent, boolean isLink, @Nullable Entry entry) {
    static final Local ABSENT = new Local(false, false, null);

    static Local of(Entry entry) {
      return new Local(true, entry.type() == Tree.Type.LINK, entry);
    }

    /** Whether it has this content; for null, whether it is absent. */
    boolean holds(@Nullable Entry other) {
      return other == null ? !isPresent : haveSameContent(entry, other);
    }
  }

  private final Tree sent;
  private final Here here;
  private final @Nullable String suffix;

  /** Sorted, so that a directory comes before its content. It has all parents. */
  private final SequencedMap<String, Change> changes = new TreeMap<>();

  /** For a path, the changes that must not be made without its own. */
  private final Map<String, List<String>> dependents = new HashMap<>();

  /** New paths that only seem taken, by a name in another case that is being deleted. */
  private final Set<String> vacated = new HashSet<>();

  private final Map<String, Reason> held = new TreeMap<>();
  private final Map<String, String> renames = new TreeMap<>();
  private final Map<String, String> copies = new HashMap<>();
  private final Set<String> takenByCopies = new HashSet<>();
  private final SequencedMap<String, Change> steps = new TreeMap<>();

  /**
   * @param incoming from the base to the run's version
   * @param barred paths that must stay as they are here, and why. A secret may be created
   * @param suffix for the run's version of a conflict, such as ".run-7"; null to write none
   */
  MergePlan(
      Tree sent,
      Collection<Change> incoming,
      Map<String, Reason> barred,
      Here here,
      @Nullable String suffix) {
    this.sent = sent;
    this.here = here;
    this.suffix = suffix;
    incoming.forEach(change -> changes.put(change.path(), change));
    incoming.forEach(change -> addParents(change.path()));
    if (here.foldsCase()) {
      findCollisions();
    }
    findRenames();
    for (Change change : changes.values()) {
      linkToParent(change);
      linkSidecars(change);
      Reason bar = barred.get(change.path());
      boolean isBarred = bar != null && (bar != Reason.SECRET || local(change.path()).isPresent());
      Reason reason = isBarred ? bar : conflictOf(change);
      if (reason != null && !local(change.path()).holds(change.after())) {
        held.putIfAbsent(change.path(), reason);
      }
    }
    withDependents(held.keySet()).forEach(path -> held.putIfAbsent(path, Reason.RELATED));
    for (Change change : changes.values()) {
      if (!held.containsKey(change.path())) {
        addStep(change);
      } else if (suffix != null && change.after() != null && !isMetadataOnly(change)) {
        addCopy(change.after());
      }
    }
  }

  /** What to do, sorted by path: each from the entry that is here to the one that is wanted. */
  List<Change> steps() {
    return List.copyOf(steps.values());
  }

  /**
   * The steps, and an empty change for each file of the same database that they leave alone. An
   * undo needs those to tell whether the database has changed since.
   */
  List<Change> stepsWithContext() {
    Map<String, Change> all = new TreeMap<>(steps);
    for (Change step : steps.values()) {
      for (String member : replacesFile(step) ? relativesOf(step.path()) : List.<String>of()) {
        Entry entry = local(member).entry();
        if (entry != null) {
          all.putIfAbsent(member, new Change(member, entry, entry));
        }
      }
    }
    return List.copyOf(all.values());
  }

  /** The incoming changes that hold here after the steps, those of an earlier try included. */
  List<Change> accepted() {
    return changes.values().stream()
        .filter(change -> !held.containsKey(change.path()))
        .filter(change -> !Objects.equals(change.before(), change.after()))
        .filter(change -> here.hasModes() || !changesOnlyMode(change))
        .toList();
  }

  /** A disk without modes cannot keep such a change, so each run would report it again. */
  private static boolean changesOnlyMode(Change change) {
    Entry before = change.before();
    Entry after = change.after();
    return before != null
        && after != null
        && isMetadataOnly(change)
        && before.mode() != after.mode();
  }

  /** The old path of each renamed file, by its new path. */
  Map<String, String> renames() {
    return renames;
  }

  /** A conflict on a directory stands for all that is in it. */
  List<Conflict> conflicts() {
    List<Conflict> conflicts = new ArrayList<>();
    held.forEach(
        (path, reason) -> {
          Change change = changes.get(path);
          boolean isImplied =
              copies.containsKey(FileNames.parent(path))
                  || (reason == Reason.RELATED && (change == null || isFolder(change.before())));
          if (!isImplied) {
            conflicts.add(new Conflict(path, reason, copies.get(path)));
          }
        });
    return conflicts;
  }

  /** These paths, and all whose changes must not be made without theirs. */
  Set<String> withDependents(Collection<String> paths) {
    Set<String> reached = new HashSet<>(paths);
    Deque<String> open = new ArrayDeque<>(paths);
    while (!open.isEmpty()) {
      for (String next : dependents.getOrDefault(open.pop(), List.of())) {
        if (reached.add(next)) {
          open.push(next);
        }
      }
    }
    return reached;
  }

  private void addParents(String path) {
    for (String parent = FileNames.parent(path);
        !parent.isEmpty() && !changes.containsKey(parent);
        parent = FileNames.parent(parent)) {
      Entry base = sent.entry(parent);
      Entry folder = isFolder(base) ? base : Entry.folder(parent);
      changes.put(parent, new Change(parent, folder, folder));
    }
  }

  private Local local(String path) {
    return vacated.contains(path) ? Local.ABSENT : here.at(path);
  }

  private @Nullable Reason conflictOf(Change change) {
    Local local = local(change.path());
    Entry before = change.before();
    Entry after = change.after();
    if (after != null && !OpenFolder.isPossible(here.system(), after)) {
      return Reason.IMPOSSIBLE_NAME;
    } else if (isFolder(after) && local.isLink() && !local.holds(before)) {
      return Reason.SYMLINK;
    } else if (before != null && after != null && isMetadataOnly(change)) {
      boolean isLost = isFolder(after) ? local.isPresent() : before.mode() != after.mode();
      return isLost && !local.holds(before) ? Reason.CHANGED : null;
    } else if (!local.holds(before)) {
      // A directory replaces a file, or the reverse, in two steps. A crash may come between them.
      boolean isHalfDone = !local.isPresent() && isFolder(before) != isFolder(after);
      return isHalfDone ? null : Reason.CHANGED;
    } else if (isFolder(before)) {
      return isEmptied(change.path()) ? null : Reason.NOT_EMPTY;
    }
    Entry mine = local.entry();
    boolean hasNewMode =
        here.hasModes() && mine != null && before != null && mine.mode() != before.mode();
    return hasNewMode && (after == null || after.content() == null) ? Reason.CHANGED : null;
  }

  private boolean isEmptied(String folder) {
    return here.names(folder).stream()
        .map(name -> changes.get(FileNames.join(folder, name)))
        .allMatch(child -> child != null && child.after() == null);
  }

  private void linkToParent(Change change) {
    Change parent = changes.get(FileNames.parent(change.path()));
    if (parent == null) {
      return;
    }
    if (!isFolder(parent.after())) {
      link(change.path(), parent.path());
    } else if (change.after() != null) {
      link(parent.path(), change.path());
    }
  }

  /** A sidecar counts also if the run has not changed it: a new log here undoes a new database. */
  private void linkSidecars(Change change) {
    if (!replacesFile(change)) {
      return;
    }
    for (String member : relativesOf(change.path())) {
      Change other = changes.get(member);
      link(member, change.path());
      if (other == null || isMetadataOnly(other)) {
        Local local = local(member);
        Entry base = other == null ? sent.entry(member) : other.before();
        boolean isNoFile = local.isPresent() ? isFolder(local.entry()) : isFolder(base);
        if (!isNoFile && !local.holds(base) && !local(change.path()).holds(change.after())) {
          held.put(member, Reason.CHANGED);
        }
      }
    }
  }

  /** Whether a file or a symlink appears, disappears or gets other content. */
  private static boolean replacesFile(Change change) {
    return !isMetadataOnly(change)
        && Stream.of(change.before(), change.after()).anyMatch(it -> it != null && !isFolder(it));
  }

  /** The other paths that would be part of the same database. */
  static List<String> relativesOf(String path) {
    String database = databaseOf(path);
    List<String> family = new ArrayList<>(List.of(database));
    SIDECARS.forEach(sidecar -> family.add(database + sidecar));
    family.remove(path);
    return family;
  }

  /** The database of which the path would be a sidecar; else the path itself. */
  static String databaseOf(String path) {
    for (String sidecar : SIDECARS) {
      if (path.endsWith(sidecar) && FileNames.name(path).length() > sidecar.length()) {
        return path.substring(0, path.length() - sidecar.length());
      }
    }
    return path;
  }

  /** A rename is a deleted file whose content arrives at another path. Equal names pair first. */
  private void findRenames() {
    Map<BlobId, SequencedMap<String, Deque<String>>> gone = new HashMap<>();
    List<Entry> arrivals = new ArrayList<>();
    for (Change change : changes.values()) {
      Entry before = change.before();
      Entry after = change.after();
      if (after == null && before != null && before.size() > 0) {
        gone.computeIfAbsent(before.content(), _ -> new LinkedHashMap<>())
            .computeIfAbsent(FileNames.name(change.path()), _ -> new ArrayDeque<>())
            .add(change.path());
      } else if (after != null && after.size() > 0 && !isMetadataOnly(change)) {
        arrivals.add(after);
      }
    }
    for (boolean needsSameName : new boolean[] {true, false}) {
      for (Entry arrival : arrivals) {
        SequencedMap<String, Deque<String>> byName = gone.get(arrival.content());
        if (byName == null || byName.isEmpty() || renames.containsKey(arrival.path())) {
          continue;
        }
        String name = needsSameName ? FileNames.name(arrival.path()) : byName.firstEntry().getKey();
        Deque<String> sources = byName.get(name);
        if (sources != null) {
          String source = sources.remove();
          if (sources.isEmpty()) {
            byName.remove(name);
          }
          renames.put(arrival.path(), source);
          link(source, arrival.path());
          link(arrival.path(), source);
        }
      }
    }
  }

  private void findCollisions() {
    Map<String, String> spellings = new HashMap<>();
    sent.entries().forEach(entry -> spellings.put(folded(entry.path()), entry.path()));
    changes.values().stream()
        .filter(change -> change.before() != null)
        .forEach(change -> spellings.put(folded(change.path()), change.path()));
    for (Change change : changes.values()) {
      String path = change.path();
      if (change.before() != null) {
        continue;
      }
      if (vacated.contains(FileNames.parent(path))) {
        vacated.add(path);
      }
      String twin = spellings.put(folded(path), path);
      if (twin == null || twin.equals(path)) {
        continue;
      }
      Change other = changes.get(twin);
      if (other != null && other.after() == null) {
        vacated.add(path);
        link(twin, path);
      } else {
        held.put(path, Reason.CASE);
      }
    }
  }

  private static String folded(String path) {
    return Normalizer.normalize(path, Normalizer.Form.NFD)
        .toUpperCase(Locale.ROOT)
        .toLowerCase(Locale.ROOT);
  }

  private void link(String path, String dependent) {
    dependents.computeIfAbsent(path, _ -> new ArrayList<>(2)).add(dependent);
  }

  private void addStep(Change change) {
    Local local = local(change.path());
    if (isMetadataOnly(change) && !local.holds(change.before())) {
      return;
    }
    Entry mine = local.entry();
    Entry wanted = change.after() == null ? null : merged(change.before(), change.after(), mine);
    if (Objects.equals(mine, wanted)) {
      return;
    } else if (haveSameContent(mine, wanted) && here.isHardLink(change.path())) {
      held.put(change.path(), Reason.HARD_LINK);
    } else {
      if (wanted != null) {
        restoreParent(change.path());
      }
      unlockParent(change.path());
      steps.put(change.path(), new Change(change.path(), mine, wanted));
    }
  }

  /** The run's version, with the mode and the time that are here if the user has set them. */
  private Entry merged(@Nullable Entry base, Entry theirs, @Nullable Entry mine) {
    if (mine == null || mine.type() != theirs.type()) {
      return theirs;
    }
    boolean keepsTime = haveSameContent(mine, theirs) && !isUntouched(mine, base);
    return new Entry(
        theirs.path(),
        theirs.type(),
        takesMode(base, theirs, mine) ? theirs.mode() : mine.mode(),
        keepsTime ? mine.modifiedNanos() : theirs.modifiedNanos(),
        theirs.content(),
        theirs.target());
  }

  private boolean takesMode(@Nullable Entry base, Entry theirs, Entry mine) {
    int baseMode = base != null && base.type() == theirs.type() ? base.mode() : -1;
    // An interrupted merge leaves a read-only directory writable.
    boolean isHalfDone =
        isFolder(mine)
            && (mine.mode() == (theirs.mode() | 0700) || mine.mode() == (baseMode | 0700));
    return here.hasModes() && baseMode != theirs.mode() && (mine.mode() == baseMode || isHalfDone);
  }

  private static boolean isUntouched(Entry mine, @Nullable Entry base) {
    return base != null
        && haveSameContent(mine, base)
        && mine.modifiedNanos() == base.modifiedNanos();
  }

  /** A directory that the user has deleted is created again only for a file that must go there. */
  private void restoreParent(String path) {
    Change parent = changes.get(FileNames.parent(path));
    if (parent != null && !steps.containsKey(parent.path()) && !local(parent.path()).isPresent()) {
      restoreParent(parent.path());
      steps.put(parent.path(), new Change(parent.path(), null, parent.after()));
    }
  }

  /**
   * If a directory was read-only when it was sent, the command has unlocked it for a moment. An
   * empty step makes the writer do the same. One that the user has locked meanwhile stays locked.
   */
  private void unlockParent(String path) {
    Change parent = changes.get(FileNames.parent(path));
    Entry mine = parent == null ? null : local(parent.path()).entry();
    if (parent != null
        && mine != null
        && (mine.mode() & 0200) == 0
        && mine.equals(parent.before())) {
      steps.putIfAbsent(mine.path(), new Change(mine.path(), mine, mine));
    }
  }

  /** Writes the run's version under a free name, or finds it there after an earlier try. */
  private String addCopy(Entry theirs) {
    String path = theirs.path();
    String folder = FileNames.parent(path);
    Change parent = changes.get(folder);
    Entry movedParent = parent != null && held.containsKey(folder) ? parent.after() : null;
    if (movedParent != null) {
      folder = copies.containsKey(folder) ? copies.get(folder) : addCopy(movedParent);
    } else {
      restoreParent(path);
    }
    String name = FileNames.possibleOn(here.system(), FileNames.name(path));
    String place = nearestOpenFolder(folder, name);
    for (int number = movedParent != null && place.equals(folder) ? 0 : 1; ; number++) {
      String copy = FileNames.join(place, copyName(name, number));
      Local local = here.at(copy);
      if (!changes.containsKey(copy)
          && (!local.isPresent() || local.holds(theirs))
          && takenByCopies.add(here.foldsCase() ? folded(copy) : copy)) {
        if (!local.isPresent()) {
          steps.put(copy, new Change(copy, null, theirs.at(copy)));
        }
        copies.put(path, copy);
        return copy;
      }
    }
  }

  /** The directory itself, or the nearest one above it in which a free name can be found. */
  private String nearestOpenFolder(String folder, String name) {
    if (!here.isHidden(FileNames.join(folder, name))) {
      return folder;
    } else if (folder.isEmpty()) {
      throw new UncheckedIOException(new AccessDeniedException("The project's folder"));
    }
    return nearestOpenFolder(FileNames.parent(folder), name);
  }

  /** The suffix goes before that of a sidecar, so that SQLite finds {@code a.db.run-7-wal}. */
  private String copyName(String name, int number) {
    if (number == 0) {
      return name;
    }
    String stem = databaseOf(name);
    String end = suffix + (number == 1 ? "" : "." + number) + name.substring(stem.length());
    while (FileNames.toBytes(stem + end).length > NAME_BYTES_MAX) {
      stem = stem.substring(0, stem.offsetByCodePoints(stem.length(), -1));
    }
    return stem + end;
  }

  /** Whether only the mode or the time differs, if anything does. */
  static boolean isMetadataOnly(Change change) {
    return haveSameContent(change.before(), change.after());
  }

  static boolean haveSameContent(@Nullable Entry one, @Nullable Entry other) {
    return one != null
        && other != null
        && one.type() == other.type()
        && Objects.equals(one.content(), other.content())
        && Objects.equals(one.target(), other.target());
  }

  static boolean isFolder(@Nullable Entry entry) {
    return entry != null && entry.type() == Tree.Type.FOLDER;
  }
}
