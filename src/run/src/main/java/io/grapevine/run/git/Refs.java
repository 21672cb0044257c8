package io.grapevine.run.git;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.files.FileNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * HEAD and the refs that go into a copy. By default these are the current branch, its upstream
 * (which {@code git status} mentions), and the tags that {@code git describe} can reach. With the
 * history, all branches and tags go. The stash never goes.
 */
final class Refs {
  /** The files of an unfinished merge, cherry-pick or revert that name commits. */
  static final List<String> OPERATION_HEADS =
      List.of("MERGE_HEAD", "CHERRY_PICK_HEAD", "REVERT_HEAD");

  private static final String FORMAT = "--format=%(refname) %(objectname) %(*objectname)";

  /** The commit of HEAD; empty on a branch without commits. */
  final String head;

  /** The objects that the refs name: commits, annotated tags, and what these tags name. */
  final Set<String> tips = new LinkedHashSet<>();

  /** The content of the files that store the refs, by their path in a git directory. */
  final Map<String, String> files = new TreeMap<>();

  Refs(Repository repository, Git git, boolean withHistory) throws IOException {
    requireNoSymlinks(repository.common().resolve("refs"));
    head = git.query("rev-parse", "--quiet", "--verify", "HEAD");
    String branch = git.query("symbolic-ref", "--quiet", "HEAD");
    files.put("HEAD", (branch.isEmpty() ? head : "ref: " + branch) + "\n");
    if (!head.isEmpty()) {
      tips.add(head);
      if (branch.isEmpty()) {
        files.put("logs/HEAD", lastCheckout(repository.own().resolve("logs/HEAD")));
      } else {
        // Build scripts watch this file, so it is not packed.
        files.put(branch, head + "\n");
      }
    }
    StringBuilder packed = new StringBuilder();
    for (String line : list(git, branch, withHistory).lines().sorted().toList()) {
      List<String> fields = List.of(line.strip().split(" "));
      if (!fields.getFirst().equals(branch)) {
        packed.append(fields.get(1)).append(' ').append(fields.getFirst()).append('\n');
        tips.addAll(fields.subList(1, fields.size()));
      }
    }
    files.put("packed-refs", packed.toString());
    for (String name : OPERATION_HEADS) {
      String commits = Repository.text(repository.own().resolve(name));
      if (commits.matches("[0-9a-f\n]+")) {
        files.put(name, commits);
        files.put("MERGE_MSG", Repository.text(repository.own().resolve("MERGE_MSG")));
        tips.addAll(commits.lines().toList());
      }
    }
    files.put("shallow", Repository.text(repository.common().resolve("shallow")));
    files.values().removeIf(String::isEmpty);
  }

  /** With alternates, a symlinked ref could make this a copy of another repository of the user. */
  private static void requireNoSymlinks(Path refs) throws IOException {
    try (Stream<Path> links = Files.find(refs, Integer.MAX_VALUE, (_, it) -> it.isSymbolicLink())) {
      if (links.findAny().isPresent()) {
        throw new GitException(Repository.FOREIGN);
      }
    } catch (NoSuchFileException | UncheckedIOException changing) {
      throw new GitException("the refs cannot be read");
    }
  }

  private String list(Git git, String branch, boolean withHistory) throws IOException {
    if (withHistory) {
      return git.run("for-each-ref", FORMAT, "refs/heads", "refs/remotes", "refs/tags");
    } else if (head.isEmpty()) {
      return "";
    }
    List<String> lists = new ArrayList<>();
    lists.add(git.run("for-each-ref", FORMAT, "--merged", head, "refs/tags"));
    String upstream =
        branch.isEmpty() ? "" : git.query("for-each-ref", "--format=%(upstream)", branch);
    if (upstream.startsWith("refs/heads/") || upstream.startsWith("refs/remotes/")) {
      lists.add(git.run("for-each-ref", FORMAT, upstream));
    }
    return String.join("", lists);
  }

  /** The line of the reflog from which {@code git status} knows "HEAD detached at v1.0". */
  private static String lastCheckout(Path reflog) throws IOException {
    if (!Files.isRegularFile(reflog)) {
      return "";
    }
    try (Stream<String> lines = Files.lines(reflog, ISO_8859_1)) {
      return lines
          .filter(line -> line.contains("\tcheckout: moving from "))
          .reduce((_, later) -> later)
          .map(line -> FileNames.fromBytes((line + "\n").getBytes(ISO_8859_1)))
          .orElse("");
    }
  }
}
