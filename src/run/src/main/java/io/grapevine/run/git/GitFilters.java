package io.grapevine.run.git;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Recognises the stored form of files that have a git filter, as with LFS or git-crypt. Filters
 * name programs, so they are not configured on the worker, and {@code git checkout} there writes
 * what is stored: a pointer, or the encrypted bytes. That must not replace the user's file.
 *
 * @param root of the project
 * @param scratch a private directory outside the project
 * @param environment the peer's own variables, with which git is found and started
 */
public record GitFilters(Path root, Path scratch, Map<String, String> environment) {
  /**
   * Returns the paths at which a stored form would replace a file that was sent. Git is started
   * only if attributes apply to a replaced file.
   *
   * @param changed the files that a command has written
   * @param blocks has their content
   */
  public Set<String> storedForms(Tree sent, Tree changed, Blocks blocks) throws IOException {
    Map<String, List<Tree.Entry>> byWorkTree = new HashMap<>();
    for (Tree.Entry file : changed.entries()) {
      Tree.Entry before = file.content() == null ? null : sent.entry(file.path());
      if (before != null && !Objects.equals(before.content(), file.content())) {
        workTreeWithAttributes(sent, file.path())
            .ifPresent(top -> byWorkTree.computeIfAbsent(top, _ -> new ArrayList<>()).add(file));
      }
    }
    Set<String> stored = new HashSet<>();
    for (Map.Entry<String, List<Tree.Entry>> files : byWorkTree.entrySet()) {
      try {
        stored.addAll(storedForms(files.getKey(), files.getValue(), blocks));
      } catch (GitException _) {
        // The repository is gone since the run began, and its filters with it.
      }
    }
    return stored;
  }

  private static Optional<String> workTreeWithAttributes(Tree sent, String file) {
    boolean hasAttributes = false;
    for (String at = file; !at.isEmpty(); ) {
      at = FileNames.parent(at);
      for (String name :
          List.of(".gitattributes", ".git/info/attributes", ".git/info/global-attributes")) {
        hasAttributes |= sent.entry(FileNames.join(at, name)) != null;
      }
      if (sent.entry(FileNames.join(at, ".git/HEAD")) != null) {
        return hasAttributes ? Optional.of(at) : Optional.empty();
      }
    }
    return Optional.empty();
  }

  private List<String> storedForms(String workTree, List<Tree.Entry> files, Blocks blocks)
      throws IOException {
    Git git = new Git(root.resolve(FileNames.toPath(workTree)), environment, scratch);
    int prefix = workTree.isEmpty() ? 0 : workTree.length() + 1;
    String paths =
        files.stream().map(it -> it.path().substring(prefix) + "\0").collect(Collectors.joining());
    // For each path the answer has three fields, the last of which is the value.
    String[] answer = git.runWith(paths, "check-attr", "-z", "--stdin", "filter").split("\0", -1);
    List<Tree.Entry> filtered =
        IntStream.range(0, Math.min(files.size(), answer.length / 3))
            .filter(i -> !Set.of("unspecified", "unset").contains(answer[3 * i + 2]))
            .mapToObj(files::get)
            .toList();
    if (filtered.isEmpty()) {
      return List.of();
    }
    boolean isSha256 = git.query("rev-parse", "--show-object-format").equals("sha256");
    StringBuilder ids = new StringBuilder();
    for (Tree.Entry file : filtered) {
      try (InputStream in = Blobs.read(blocks, Objects.requireNonNull(file.content()))) {
        ids.append(BlobIds.of(isSha256, file.size(), in)).append('\n');
      }
    }
    List<String> objects =
        git.runWith(ids.toString(), "cat-file", "--batch-check").lines().toList();
    return IntStream.range(0, filtered.size())
        .filter(i -> !objects.get(i).endsWith(" missing"))
        .mapToObj(i -> filtered.get(i).path())
        .toList();
  }
}
