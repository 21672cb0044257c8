package io.grapevine.run.send;

import io.grapevine.cli.client.Words;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.folder.FolderScan;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.git.GitCopies;
import io.grapevine.run.git.GitException;
import io.grapevine.run.git.UnsentPaths;
import io.grapevine.run.rules.Selection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The generated {@code .git} directories that go along with a project, and what is said of them.
 */
public final class RunGit {
  private static final long BYTES_UNSAID_MAX = 1_000_000;

  private final RunSources sources;
  private final Listing listing;
  private String obstacle = "";

  /** The work trees inside the project that get no {@code .git}, since they are no submodules. */
  private final List<String> inner;

  /** Brings the directories up to date. If git cannot, the run goes without them. */
  RunGit(GitCopies generated, RunSources sources) throws IOException {
    this.sources = sources;
    Set<String> leftOut = new HashSet<>(sources.project().selection().leftOut().keySet());
    for (RunSources.Source with : sources.with()) {
      with.selection()
          .leftOut()
          .keySet()
          .forEach(it -> leftOut.add(FileNames.join(with.base(), it)));
    }
    Map<String, Path> copies = new HashMap<>();
    try {
      copies.putAll(
          generated.update(
              sources.project().real(), new UnsentPaths(leftOut, Selection::hasSecretName)));
    } catch (GitException failed) {
      obstacle = "git will not work there, because " + failed.getMessage();
    }
    // A submodule that --with names is not part of the project's tree.
    for (RunSources.Source with : sources.with()) {
      copies.keySet().removeIf(path -> path.startsWith(with.place() + "/"));
    }
    listing = sources.project().listing().plus(copies);
    inner =
        sources.project().selection().repositories().stream()
            .filter(path -> !copies.containsKey(path + "/.git"))
            .map(FileNames::printable)
            .toList();
  }

  RunSources sources() {
    return sources;
  }

  /** The files of the project together with those of git. */
  Listing listing() {
    return listing;
  }

  private List<FolderScan.Found> files() {
    return listing
        .files()
        .subList(sources.project().listing().files().size(), listing.files().size());
  }

  /**
   * Checks the tree that was made from the listing.
   *
   * @throws FileChangedException if another run has meanwhile replaced a pack after a commit
   */
  void requireAllIn(Tree tree) throws FileChangedException {
    for (FolderScan.Found file : files()) {
      if (tree.entry(file.path()) == null) {
        throw new FileChangedException(file.path());
      }
    }
  }

  /** A line for {@code --dry-run}; empty if the project has no repository. */
  public String describe() {
    long bytes = listing.size() - sources.project().listing().size();
    return bytes == 0
        ? obstacle
        : "a generated .git of %s would go, too".formatted(Words.size(bytes));
  }

  /** A clause for the first line of a run, if there is something that the last run did not say. */
  public String describeNews() {
    if (!obstacle.isEmpty()) {
      return sources.memory().isNews(obstacle) ? "; " + obstacle : "";
    }
    long bytes = 0;
    for (FolderScan.Found file : files()) {
      // The name of a pack is a digest of its content.
      if (file.path().endsWith(".pack") && sources.memory().isNews(file.path())) {
        bytes += file.size();
      }
    }
    String nested = "git will not know the repository of " + Words.some(inner) + " there";
    return (bytes > BYTES_UNSAID_MAX ? "; " + Words.size(bytes) + " for git" : "")
        + (!inner.isEmpty() && sources.memory().isNews(nested) ? "; " + nested : "");
  }
}
