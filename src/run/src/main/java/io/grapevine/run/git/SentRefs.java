package io.grapevine.run.git;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tells a worker whether a command has moved HEAD or a ref, as {@code git commit}, {@code checkout}
 * and {@code stash} do. Its files then belong to a state of the repository that the requester will
 * never have. A change of the index alone, or the packing of refs, does not count.
 *
 * <p>The worker does not start git for this: the command has written the configuration.
 */
public final class SentRefs {
  /** A file of each copy that has the paths of its submodules, with NULs between them. */
  static final String SUBMODULES = "info/grapevine-submodules";

  /** A file of each copy that was made without {@code --git-history}. */
  static final String HEAD_ONLY = "info/grapevine-head-only";

  private static final int REPOSITORIES_MAX = 10_000;
  private static final int REFS_MAX = 100_000;
  private static final int DEPTH_MAX = 50;

  private final Tree sent;
  private final Blocks blocks;

  /**
   * @param blocks has the content of the sent files
   */
  public SentRefs(Tree sent, Blocks blocks) {
    this.sent = sent;
    this.blocks = blocks;
  }

  /** Whether a sent repository, or a submodule of it, now has other refs or is gone. */
  public boolean differIn(Path workspace) throws IOException {
    Deque<String> workTrees = new ArrayDeque<>(List.of(""));
    for (int i = 0; i < REPOSITORIES_MAX && !workTrees.isEmpty(); i++) {
      String workTree = workTrees.remove();
      String git = FileNames.join(workTree, ".git");
      if (sent.entry(git + "/HEAD") == null) {
        continue;
      }
      if (differ(sentRefs(git), workspace.resolve(FileNames.toPath(git)))) {
        return true;
      }
      for (String submodule : sentText(git + "/" + SUBMODULES).split("\0", -1)) {
        if (!submodule.isEmpty() && workTrees.size() < REPOSITORIES_MAX) {
          workTrees.add(FileNames.join(workTree, submodule));
        }
      }
    }
    return false;
  }

  /**
   * Returns those of some changed paths that the user would miss: an index with other entries, a
   * configuration with other settings, or new hooks. Git also rewrites the first two when it only
   * reads, so their stamps do not tell.
   */
  public List<String> lostChanges(Path workspace, Set<String> changed) throws IOException {
    List<String> lost = new ArrayList<>();
    for (String path : changed) {
      String name = FileNames.name(path);
      if (sent.entry(FileNames.join(FileNames.parent(path), "HEAD")) == null) {
        continue;
      }
      Path file = workspace.resolve(FileNames.toPath(path));
      boolean isLost =
          switch (name) {
            case "hooks" -> true;
            case "config" -> !settings(sentText(path)).equals(settings(Repository.text(file)));
            case "index" -> hasOtherEntries(path, file);
            default -> false;
          };
      if (isLost) {
        lost.add(path);
      }
    }
    return lost;
  }

  /**
   * Without what git adds when it tries to fetch an object that was not sent, and without quotes,
   * which git drops when it sets a value again.
   */
  private static List<String> settings(String config) {
    return config
        .lines()
        .filter(line -> line.contains("="))
        .map(line -> line.replace("\"", ""))
        .filter(
            line -> !line.matches("\\s*(promisor|partialclone\\w*|repositoryformatversion) =.*"))
        .toList();
  }

  private boolean hasOtherEntries(String path, Path file) throws IOException {
    BlobId content = sent.find(path).map(Tree.Entry::content).orElse(null);
    if (content == null || !Files.isRegularFile(file, NOFOLLOW_LINKS)) {
      return true;
    }
    boolean isSha256 = sentText(FileNames.parent(path) + "/config").contains("objectformat");
    try (InputStream before = Blobs.read(blocks, content);
        InputStream after = Files.newInputStream(file, NOFOLLOW_LINKS)) {
      return IndexFile.checksumOfEntries(before, isSha256)
          != IndexFile.checksumOfEntries(after, isSha256);
    }
  }

  /** Whether a repository was sent without its history and its other branches. */
  public boolean lacksHistory() {
    return sent.entry(".git/" + HEAD_ONLY) != null;
  }

  private Map<String, String> sentRefs(String git) throws IOException {
    Map<String, String> refs = parsePacked(sentText(git + "/packed-refs"));
    String head = sentText(git + "/HEAD").strip();
    refs.put("HEAD", head);
    // The current branch is the only ref that a copy does not pack.
    String branch = head.replaceFirst("^ref: ", "");
    String commit = sentText(git + "/" + branch).strip();
    if (!commit.isEmpty()) {
      refs.put(branch, commit);
    }
    return refs;
  }

  private static boolean differ(Map<String, String> expected, Path git) {
    if (!Files.isDirectory(git, NOFOLLOW_LINKS)) {
      return true;
    }
    try (Stream<Path> files = Files.walk(git.resolve("refs"), DEPTH_MAX)) {
      Map<String, String> refs = parsePacked(Repository.text(git.resolve("packed-refs")));
      refs.put("HEAD", Repository.text(git.resolve("HEAD")).strip());
      for (Path file :
          files.limit(REFS_MAX).filter(it -> !Files.isDirectory(it, NOFOLLOW_LINKS)).toList()) {
        String name = FileNames.of(git.relativize(file));
        String commit = Repository.text(file).strip();
        if (!commit.equals(expected.get(name))) {
          return true;
        }
        refs.put(name, commit);
      }
      return !refs.equals(expected);
    } catch (IOException | UncheckedIOException damaged) {
      return true;
    }
  }

  /** The lines are "id name". Those that begin with # or ^ say nothing more about the refs. */
  private static Map<String, String> parsePacked(String text) {
    Map<String, String> refs = new HashMap<>();
    text.lines()
        .map(line -> line.split(" ", 2))
        .filter(fields -> fields.length == 2 && !fields[0].equals("#"))
        .forEach(fields -> refs.put(fields[1], fields[0]));
    return refs;
  }

  private String sentText(String path) throws IOException {
    Tree.Entry entry = sent.entry(path);
    BlobId content = entry == null ? null : entry.content();
    if (content == null) {
      return "";
    }
    try (InputStream in = Blobs.read(blocks, content)) {
      return FileNames.fromBytes(in.readNBytes(Repository.TEXT_BYTES_MAX));
    }
  }
}
