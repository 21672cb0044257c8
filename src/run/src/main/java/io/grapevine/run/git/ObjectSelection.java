package io.grapevine.run.git;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.files.FileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Decides which objects go into a copy, and what becomes of tracked files that are left out. */
final class ObjectSelection {
  private static final String SUBMODULE_MODE = "160000";

  /** A file of HEAD or of the index. */
  private record Blob(String id, String path) {}

  /** The ids of the objects that go. */
  final Set<String> wanted = new LinkedHashSet<>();

  /** Those of them that may have to disappear again: staged blobs, and tracked secrets. */
  final Set<String> revocable = new HashSet<>();

  /** The blobs of left-out files. They must not go. */
  final Set<String> withheld = new HashSet<>();

  /** Those of them that a diff would read. Each gets a placeholder. */
  final Set<String> placeholders = new HashSet<>();

  /** The left-out paths of the index. */
  final Set<String> leftOutPaths = new TreeSet<>();

  /** Those of them whose file equals the index. They must not seem deleted at the worker. */
  final Set<String> hiddenPaths = new TreeSet<>();

  final Set<String> submodules = new TreeSet<>();

  private final Path root;
  private final Git git;
  private final UnsentPaths leftOut;
  private boolean hasConflicts;

  /**
   * @param git has the index and the objects of the repository, and none of its configuration
   */
  ObjectSelection(Path root, Git git, Refs refs, UnsentPaths leftOut, boolean withHistory)
      throws IOException {
    this.root = root;
    this.git = git;
    this.leftOut = leftOut;
    wanted.addAll(git.runWith(GitPacks.lines(refs.tips), "rev-list", "--stdin").lines().toList());
    wanted.addAll(refs.tips);
    Set<String> sparse = new HashSet<>();
    Set<Blob> indexed = readIndex(sparse);
    Set<Blob> committed = refs.head.isEmpty() ? Set.of() : readHead(refs.head);
    addStagedTrees();
    Set<String> modified =
        leftOutPaths.isEmpty() ? Set.of() : new HashSet<>(records(git.run("ls-files", "-m", "-z")));
    leftOutPaths.stream().filter(path -> !modified.contains(path)).forEach(hiddenPaths::add);
    Set<Blob> blobs = new LinkedHashSet<>(committed);
    blobs.addAll(indexed);
    for (Blob blob : blobs) {
      boolean isStaged = committed.contains(blob) != indexed.contains(blob);
      if (isLeftOut(blob.path())) {
        withhold(blob.id(), isStaged || modified.contains(blob.path()));
      } else if (isStaged || !sparse.contains(blob.path()) || exists(blob.path())) {
        boolean isNew = wanted.add(blob.id());
        if (isNew && (!committed.contains(blob) || leftOut.hasSecretName(blob.path()))) {
          revocable.add(blob.id());
        }
      }
    }
    if (withHistory) {
      addHistory(refs);
    }
    // A file that goes may have the same content as one that does not.
    withheld.removeAll(wanted);
    placeholders.removeAll(wanted);
  }

  /** Parses the records "tag mode id stage TAB path". The tag S marks skip-worktree. */
  private Set<Blob> readIndex(Set<String> sparse) throws IOException {
    Set<Blob> blobs = new LinkedHashSet<>();
    for (String record : records(git.run("ls-files", "-t", "--stage", "-z"))) {
      String[] fields = record.split("[ \t]", 5);
      String path = fields[4];
      hasConflicts |= !fields[3].equals("0");
      if (fields[1].equals(SUBMODULE_MODE)) {
        submodules.add(path);
        continue;
      }
      blobs.add(new Blob(fields[2], path));
      if (fields[0].equals("S")) {
        sparse.add(path);
      } else if (fields[3].equals("0") && isLeftOut(path)) {
        leftOutPaths.add(path);
      }
    }
    return blobs;
  }

  /** Parses the records "mode type id TAB path", and adds the trees. */
  private Set<Blob> readHead(String head) throws IOException {
    wanted.add(git.query("rev-parse", "--verify", head + "^{tree}"));
    Set<Blob> blobs = new LinkedHashSet<>();
    for (String record : records(git.run("ls-tree", "-r", "-t", "-z", head))) {
      String[] fields = record.split("[ \t]", 4);
      if (fields[1].equals("tree")) {
        wanted.add(fields[2]);
      } else if (fields[1].equals("blob")) {
        blobs.add(new Blob(fields[2], fields[3]));
      }
    }
    return blobs;
  }

  /** The index may name the trees of the next commit, and git would then try to fetch them. */
  private void addStagedTrees() throws IOException {
    if (!hasConflicts) {
      String top = git.query("write-tree", "--missing-ok");
      List<String> trees = new ArrayList<>(List.of(top));
      for (String record : records(git.run("ls-tree", "-r", "-d", "-z", top))) {
        String[] fields = record.split("[ \t]", 4);
        if (fields[1].equals("tree")) {
          trees.add(fields[2]);
        }
      }
      trees.stream().filter(wanted::add).forEach(revocable::add);
    }
  }

  /** Adds all trees and blobs but the earlier versions of secrets and of left-out files. */
  private void addHistory(Refs refs) throws IOException {
    String tips = GitPacks.lines(refs.tips);
    Set<String> doubtful = new LinkedHashSet<>();
    for (String line :
        git.runWith(tips, "rev-list", "--stdin", "--objects", "--missing=allow-any")
            .split("\n", -1)) {
      String[] fields = line.split(" ", 2);
      if (fields.length == 2 && (leftOut.contains(fields[1]) || leftOut.hasSecretName(fields[1]))) {
        doubtful.add(fields[0]);
      } else if (!line.isEmpty() && !withheld.contains(fields[0])) {
        wanted.add(fields[0]);
      }
    }
    for (String line :
        git.runWith(GitPacks.lines(doubtful), "cat-file", "--batch-check").lines().toList()) {
      String[] fields = line.split(" ", 3);
      if (fields[1].equals("blob")) {
        withhold(fields[0], true);
      } else {
        wanted.add(fields[0]);
      }
    }
  }

  private void withhold(String id, boolean needsPlaceholder) {
    withheld.add(id);
    if (needsPlaceholder) {
      placeholders.add(id);
    }
  }

  /** A secret that was staged and then deleted is in no listing of the work tree. */
  private boolean isLeftOut(String path) throws IOException {
    return leftOut.contains(path) || (leftOut.hasSecretName(path) && !exists(path));
  }

  private boolean exists(String path) throws IOException {
    return Files.exists(root.resolve(FileNames.toPath(path)), NOFOLLOW_LINKS);
  }

  private static List<String> records(String output) {
    List<String> records = new ArrayList<>(List.of(output.split("\0", -1)));
    records.removeLast();
    return records;
  }
}
