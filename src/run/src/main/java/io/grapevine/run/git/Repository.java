package io.grapevine.run.git;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.files.FileNames;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Where the files of a work tree's repository are, as gitrepository-layout(5) describes it.
 *
 * @param root the real path of the work tree
 * @param own the git directory, with HEAD and the index
 * @param common the directory with objects, refs and configuration. It differs from {@code own} in
 *     a linked worktree
 */
record Repository(Path root, Path own, Path common) {
  static final String FOREIGN = ".git leads to a repository that does not name this work tree";
  static final int TEXT_BYTES_MAX = 1 << 20;

  static boolean isAt(Path directory) {
    return Files.exists(directory.resolve(".git"), NOFOLLOW_LINKS);
  }

  /**
   * Asks git where the repository is. An unpacked archive could point at another repository of the
   * user, whose content would then be sent. So a repository elsewhere must point back at this work
   * tree, as those of linked worktrees and submodules do.
   *
   * @param scratch a private directory
   */
  static Repository of(Path directory, Map<String, String> environment, Path scratch)
      throws IOException {
    Path root = directory.toRealPath();
    Path dotGit = root.resolve(".git");
    Path own = dotGit;
    Path common = dotGit;
    // For a plain repository the answer is known, which saves a process in each run.
    if (!Files.isDirectory(dotGit, NOFOLLOW_LINKS)
        || !Files.notExists(dotGit.resolve("commondir"), NOFOLLOW_LINKS)) {
      PrivateFiles.createDirectories(scratch);
      Git git = new Git(root, environment, scratch);
      own = root.resolve(git.query("rev-parse", "--git-dir")).toRealPath();
      common = root.resolve(git.query("rev-parse", "--git-common-dir")).toRealPath();
    }
    boolean isSound =
        (own.equals(dotGit) || pointsBack(own, root))
            && (own.equals(common) || common.resolve("worktrees").equals(own.getParent()));
    for (String name : List.of("HEAD", "index", "objects", "refs", "packed-refs", "reftable")) {
      isSound &= !Files.isSymbolicLink(own.resolve(name));
    }
    if (!isSound) {
      throw new GitException(FOREIGN);
    }
    return new Repository(root, own, common);
  }

  private static boolean pointsBack(Path own, Path root) throws IOException {
    String link = text(own.resolve("gitdir")).strip();
    if (!link.isEmpty()) {
      return isSame(own.resolve(link).resolveSibling(""), root);
    }
    String config = text(own.resolve("config")) + "\n" + text(own.resolve("config.worktree"));
    for (String line : config.lines().map(String::strip).toList()) {
      if (line.startsWith("worktree = ")) {
        return isSame(own.resolve(line.substring(11).replace("\"", "")), root);
      }
    }
    return false;
  }

  private static boolean isSame(Path one, Path other) throws IOException {
    return Files.exists(one) && Files.isSameFile(one, other);
  }

  /** The first megabyte of a regular file. It is empty for anything else, also for a symlink. */
  static String text(Path file) throws IOException {
    if (!Files.isRegularFile(file, NOFOLLOW_LINKS)) {
      return "";
    }
    try (InputStream in = Files.newInputStream(file)) {
      return FileNames.fromBytes(in.readNBytes(TEXT_BYTES_MAX));
    }
  }

  /** The files and directories that decide what HEAD and the refs are. */
  List<Path> refFiles() {
    return List.of(
        own.resolve("HEAD"),
        own.resolve("reftable"),
        common.resolve("reftable"),
        common.resolve("packed-refs"),
        common.resolve("refs"));
  }

  /** A name for this work tree in a cache. */
  String key() {
    return Digest.of(root.toString().getBytes(UTF_8)).hex();
  }
}
