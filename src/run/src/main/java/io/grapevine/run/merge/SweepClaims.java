package io.grapevine.run.merge;

import static io.grapevine.run.merge.MergePlan.isFolder;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.run.folder.Folders;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Decides which paths of a sweep are <em>contested</em>, so that no item's version can have them.
 * It knows no disk, and the answer does not depend on the order of the items.
 *
 * <p>Each change of an item is a claim on its path, and on the directories above it. Claims of
 * several items agree if all want a directory, all delete the path, or all change only its mode.
 * Any other pair is a contest, even if both files have the same content: where a file is found then
 * follows from the command, and not from its data. A contest also covers what is below the path,
 * and the other files of the same SQLite database. It never ends, not even by a retry.
 */
final class SweepClaims {
  private enum Kind {
    FOLDER,
    DELETION,
    MODE,
    WRITE
  }

  private record Claim(Kind kind, Set<Integer> items) {
    boolean agreesWith(int item, Kind wanted) {
      return (kind == wanted && kind != Kind.WRITE) || (items.size() == 1 && items.contains(item));
    }
  }

  private final Map<String, Claim> claims = new HashMap<>();
  private final SortedSet<String> contested = new TreeSet<>();

  /** Adds the claims of an item. Returns the items that lose a path by it, for each such path. */
  Map<String, Set<Integer>> add(int item, Collection<Change> changes) {
    Map<String, Set<Integer>> losers = new HashMap<>();
    for (Change change : changes) {
      Kind kind = kindOf(change);
      if (change.after() != null) {
        parentsOf(change.path()).forEach(parent -> claim(item, parent, Kind.FOLDER, losers));
      }
      claim(item, change.path(), kind, losers);
      if (kind != Kind.FOLDER) {
        claimDatabase(item, change.path(), kind, losers);
      }
    }
    return losers;
  }

  private void claim(int item, String path, Kind kind, Map<String, Set<Integer>> losers) {
    Claim claim = claims.putIfAbsent(path, new Claim(kind, new HashSet<>(Set.of(item))));
    if (claim != null) {
      if (!claim.agreesWith(item, kind)) {
        contest(path, losers);
      }
      claim.items().add(item);
    }
  }

  /** One item's write-ahead log beside another item's database would corrupt that database. */
  private void claimDatabase(int item, String path, Kind kind, Map<String, Set<Integer>> losers) {
    List<String> members = new ArrayList<>(List.of(path));
    boolean isContested = contested.contains(path);
    for (String relative : MergePlan.relativesOf(path)) {
      Claim claim = claims.get(relative);
      if (claim != null && claim.kind() != Kind.FOLDER) {
        members.add(relative);
        isContested |= contested.contains(relative) || !claim.agreesWith(item, kind);
      }
    }
    if (isContested) {
      members.forEach(member -> contest(member, losers));
    }
  }

  private void contest(String path, Map<String, Set<Integer>> losers) {
    if (contested.add(path)) {
      losers.put(path, Set.copyOf(Objects.requireNonNull(claims.get(path)).items()));
    }
  }

  /** Drops the claims that {@link #add} has made for these changes. */
  void release(int item, Collection<Change> changes) {
    for (Change change : changes) {
      List<String> paths = parentsOf(change.path());
      paths.add(change.path());
      for (String path : paths) {
        Claim claim = claims.get(path);
        if (claim != null && claim.items().remove(item) && claim.items().isEmpty()) {
          claims.remove(path);
        }
      }
    }
  }

  /** Whether the path, or a directory above it, is contested. */
  boolean isContested(String path) {
    return contested.contains(path) || Folders.isBelow(path, contested);
  }

  /** Whether the change of some item belongs at this path. */
  boolean isGranted(String path) {
    return claims.containsKey(path) && !isContested(path);
  }

  /** The topmost contested paths, sorted. */
  List<String> contested() {
    return contested.stream().filter(path -> !Folders.isBelow(path, contested)).toList();
  }

  private static Kind kindOf(Change change) {
    Entry before = change.before();
    Entry after = change.after();
    if (after == null) {
      return Kind.DELETION;
    } else if (isFolder(after)) {
      return Kind.FOLDER;
    }
    boolean isSameFile =
        before != null
            && MergePlan.isMetadataOnly(change)
            && before.modifiedNanos() == after.modifiedNanos();
    return isSameFile ? Kind.MODE : Kind.WRITE;
  }

  /** The directories above a path, without the root. */
  static List<String> parentsOf(String path) {
    List<String> parents = new ArrayList<>();
    for (String at = FileNames.parent(path); !at.isEmpty(); at = FileNames.parent(at)) {
      parents.add(at);
    }
    return parents;
  }
}
