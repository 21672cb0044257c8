package io.grapevine.run.receive;

import io.grapevine.cli.client.Words;
import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.merge.Conflict;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.rules.Project;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Puts the outcome of a merge into words, with the paths that the user would type. */
public record MergeReport(Outcome outcome, Project project) {
  /** The most paths in each list of {@link #toJson}. */
  static final int LISTED_MAX = 1000;

  /**
   * The files and symlinks by the kind of their change. A rename is a deleted and a created path,
   * and directories are not listed.
   */
  public Map<String, Object> toJson() {
    Map<String, List<Object>> lists = new LinkedHashMap<>();
    for (String kind : List.of("created", "changed", "deleted", "conflicts")) {
      lists.put(kind, new ArrayList<>());
    }
    for (Change change : outcome.changes()) {
      boolean was = change.before() != null && !isFolder(change.before());
      boolean is = change.after() != null && !isFolder(change.after());
      if ((was || is) && !isOnlyTouched(change)) {
        String kind = was && is ? "changed" : is ? "created" : "deleted";
        Objects.requireNonNull(lists.get(kind)).add(project.fromHere(change.path()));
      }
    }
    for (Conflict conflict : outcome.conflicts()) {
      Map<String, @Nullable Object> one = new LinkedHashMap<>();
      one.put("path", project.fromHere(conflict.path()));
      one.put("copy", conflict.copy() == null ? null : project.fromHere(conflict.copy()));
      Objects.requireNonNull(lists.get("conflicts")).add(one);
    }
    Map<String, Object> json = new LinkedHashMap<>();
    lists.forEach((kind, all) -> json.put(kind, all.subList(0, Math.min(LISTED_MAX, all.size()))));
    json.put("truncated", lists.values().stream().anyMatch(all -> all.size() > LISTED_MAX));
    return json;
  }

  /** Such as "; new here: out/ (88 MB); changed: a.snap; deleted: old.snap", or nothing. */
  public String summary() {
    Set<String> newFolders = folders(Change::after, Change::before);
    Set<String> goneFolders = folders(Change::before, Change::after);
    Set<String> renamed = new LinkedHashSet<>();
    Set<String> moved = new HashSet<>();
    outcome
        .renames()
        .forEach(
            (path, source) -> {
              List<String> tops = List.of(top(source, goneFolders), top(path, newFolders));
              boolean isFolderMove = tops.stream().allMatch(top -> top.endsWith("/"));
              List<String> ends = isFolderMove ? tops : List.of(source, path);
              renamed.add(shown(ends.getFirst()) + " -> " + shown(ends.getLast()));
              moved.addAll(List.of(source, path, ends.getFirst(), ends.getLast()));
            });
    Map<String, Long> created = new TreeMap<>();
    Set<String> links = new LinkedHashSet<>();
    List<String> changed = new ArrayList<>();
    Set<String> deleted = new LinkedHashSet<>();
    for (Change change : outcome.changes()) {
      String path = change.path();
      Entry after = change.after();
      String top = top(path, after == null ? goneFolders : newFolders);
      boolean isFolder = isFolder(after == null ? change.before() : after);
      if (moved.contains(path) || (isFolder && moved.contains(top))) {
        continue;
      }
      // A directory is named once for all that is in it, unless it is named as renamed.
      String name = moved.contains(top) ? path : top;
      if (after == null) {
        deleted.add(shown(name));
      } else if (change.before() == null || newFolders.contains(path)) {
        created.merge(name, after.size(), Long::sum);
        if (after.target() != null) {
          links.add(path);
        }
      } else if (!isOnlyTouched(change)) {
        changed.add(shown(path));
      }
    }
    List<String> sized = new ArrayList<>();
    created.forEach(
        (path, size) ->
            sized.add(
                shown(path) + " (" + (links.contains(path) ? "link" : Words.size(size)) + ")"));
    return listed("; new here: ", sized)
        + listed("; changed: ", changed)
        + listed("; renamed: ", renamed)
        + listed("; deleted: ", deleted);
  }

  /** The paths that are a directory on one side of their change, and not on the other. */
  private Set<String> folders(
      Function<Change, @Nullable Entry> one, Function<Change, @Nullable Entry> other) {
    return outcome.changes().stream()
        .filter(change -> isFolder(one.apply(change)) && !isFolder(other.apply(change)))
        .map(Change::path)
        .collect(Collectors.toSet());
  }

  /** The same for an undo, such as "; restored: a.snap; removed: out/". */
  public String summaryOfUndo() {
    Set<String> goneFolders = folders(Change::before, Change::after);
    Set<String> removed = new LinkedHashSet<>();
    List<String> restored = new ArrayList<>();
    for (Change change : outcome.changes()) {
      if (change.after() == null) {
        removed.add(shown(top(change.path(), goneFolders)));
      } else if (!isOnlyTouched(change)) {
        restored.add(shown(change.path() + (isFolder(change.after()) ? "/" : "")));
      }
    }
    return listed("; restored: ", restored) + listed("; removed: ", removed);
  }

  /** One line for each kind of conflict. */
  public List<String> conflicts() {
    Map<Conflict.Reason, List<String>> byReason = new EnumMap<>(Conflict.Reason.class);
    for (Conflict conflict : outcome.conflicts()) {
      String copy = conflict.copy();
      byReason
          .computeIfAbsent(conflict.reason(), _ -> new ArrayList<>())
          .add(shown(conflict.path()) + (copy == null ? "" : " (see " + shown(copy) + ")"));
    }
    List<String> lines = new ArrayList<>();
    byReason.forEach((reason, paths) -> lines.add(listed(heading(reason), paths)));
    return lines;
  }

  /** The conflicts, what was refused, and the files that act by themselves. */
  public List<String> warnings() {
    List<String> lines = new ArrayList<>(conflicts());
    if (!outcome.refused().isEmpty()) {
      List<String> refused = outcome.refused().stream().map(this::shown).toList();
      lines.add(
          listed(
              "not accepted, since it is a cache, belongs to git or Grapevine, or is a link that"
                  + " leads outside or to a secret: ",
              refused));
    }
    List<String> opened =
        outcome.changes().stream()
            .filter(MergeReport::opensUp)
            .map(it -> shown(it.path()))
            .toList();
    if (!opened.isEmpty()) {
      lines.add(listed("was private, and is now open to other users of this machine: ", opened));
    }
    List<String> active = ActiveFiles.among(outcome.changes());
    if (!active.isEmpty()) {
      lines.add(ActiveFiles.warning(active.stream().map(project::fromHere).toList()));
    }
    return lines;
  }

  private static boolean opensUp(Change change) {
    Entry before = change.before();
    Entry after = change.after();
    return before != null
        && after != null
        && before.type() == after.type()
        && (before.mode() & 077) == 0
        && (after.mode() & 077) != 0;
  }

  private static String heading(Conflict.Reason reason) {
    return switch (reason) {
      case CHANGED -> "changed here meanwhile, and not touched: ";
      case RELATED -> "held back as part of the same database or rename: ";
      case SYMLINK -> "nothing is written through a symlink: ";
      case CASE -> "this disk takes the name for another one that differs in case: ";
      case IMPOSSIBLE_NAME -> "this system cannot have the name: ";
      case NOT_EMPTY -> "not removed, since it has other files here: ";
      case SECRET -> "a secret is never overwritten: ";
      case RESERVED -> "a run cannot change Grapevine's rules and keys: ";
      case HARD_LINK -> "its mode and time stay, since it is a hard link here: ";
      case LEFT_OVER -> "written by an attempt that was lost, and not restored: ";
    };
  }

  /** Such as "cannot write to the disk: a, b (permission denied)"; empty if all was written. */
  public String failures() {
    Map<String, List<String>> byReason = new TreeMap<>();
    outcome
        .failures()
        .forEach(
            (path, failure) ->
                byReason.computeIfAbsent(reason(failure), _ -> new ArrayList<>()).add(shown(path)));
    List<String> parts = new ArrayList<>();
    byReason.forEach((reason, paths) -> parts.add(Words.some(paths) + " (" + reason + ")"));
    return listed("cannot write to the disk: ", parts);
  }

  private static String reason(IOException failure) {
    if (Disk.mayBeInUse(failure)) {
      return "it is open in another program, or read-only";
    }
    return switch (failure) {
      case AccessDeniedException _ -> "permission denied";
      case NoSuchFileException _ -> "its directory or its backup is gone";
      case FileChangedException _ -> "it keeps changing here";
      case FileSystemException other ->
          Objects.requireNonNullElse(other.getReason(), other.getClass().getSimpleName());
      default -> FileNames.printable(String.valueOf(failure.getMessage()));
    };
  }

  /** The outermost of these directories that is or has the path, with a slash; else the path. */
  private static String top(String path, Set<String> folders) {
    for (int end = path.indexOf('/'); end > 0; end = path.indexOf('/', end + 1)) {
      if (folders.contains(path.substring(0, end))) {
        return path.substring(0, end + 1);
      }
    }
    return folders.contains(path) ? path + "/" : path;
  }

  private String shown(String path) {
    boolean isFolder = path.endsWith("/");
    String plain = isFolder ? path.substring(0, path.length() - 1) : path;
    String relative = project.fromHere(plain);
    return FileNames.printable(isFolder && !relative.endsWith("/") ? relative + "/" : relative);
  }

  private static String listed(String heading, Collection<String> names) {
    return names.isEmpty() ? "" : heading + Words.some(names);
  }

  /** Whether only the time has changed, which is not worth a word. */
  static boolean isOnlyTouched(Change change) {
    Entry before = change.before();
    Entry after = change.after();
    return before != null && after != null && after.isLike(before) && after.mode() == before.mode();
  }

  private static boolean isFolder(@Nullable Entry entry) {
    return entry != null && entry.type() == Tree.Type.FOLDER;
  }
}
