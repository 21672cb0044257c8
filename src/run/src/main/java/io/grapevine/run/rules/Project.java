package io.grapevine.run.rules;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.files.FileNames;
import io.grapevine.files.ImpossibleNameException;
import io.grapevine.job.data.Digest;
import io.grapevine.run.system.Linux;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The directory whose files go along with a run, and the place in it where the command starts.
 *
 * @param root an absolute path without symlinks
 * @param directory where the user stands, relative to the root and with slashes; empty at the root
 */
public record Project(Path root, String directory) {
  private static final int GIT_FILE_SIZE_MAX = 8192;

  /**
   * Finds the project around a directory: the git work tree, or else the nearest directory with a
   * {@code .grapevineignore}, or else the directory itself. The search ends below the user's home,
   * since many keep their dotfiles in a repository there.
   */
  public static Project around(Path directory, Path home) throws IOException {
    Path here = directory.toRealPath();
    Path realHome = Files.exists(home) ? home.toRealPath() : home;
    Path root = null;
    for (Path at = here; at != null && !realHome.startsWith(at); at = at.getParent()) {
      Path git = at.resolve(".git");
      if ((Files.isRegularFile(git) || Files.exists(git.resolve("HEAD"))) && isOwn(git, here)) {
        root = at;
        break;
      }
      Path rules = at.resolve(FileRules.IGNORE_FILE);
      if (root == null && Files.isRegularFile(rules) && isOwn(rules, here)) {
        root = at;
      }
    }
    return root == null
        ? new Project(here, "")
        : new Project(root, FileNames.of(root.relativize(here)));
  }

  /** Another user must not be able to widen the project, for example by creating /tmp/.git. */
  private static boolean isOwn(Path marker, Path here) throws IOException {
    UserPrincipal owner = Files.getOwner(marker, NOFOLLOW_LINKS);
    return owner.equals(Files.getOwner(here))
        || owner.getName().equals(System.getProperty("user.name"));
  }

  /**
   * Finds the repository of a work tree if that is inside it under another name, as when {@code
   * .git} is a symlink or a file with {@code gitdir: .bare}.
   *
   * @param root a real path
   * @return its path from the root
   */
  public static Optional<String> renamedGitDirectory(Path root) {
    Path git = root.resolve(".git");
    try {
      if (Files.isRegularFile(git) && Files.size(git) <= GIT_FILE_SIZE_MAX) {
        String text = FileNames.fromBytes(Files.readAllBytes(git));
        git = root.resolve(text.strip().replaceFirst("^gitdir: ", ""));
      }
      if (!Files.exists(git.resolve("HEAD"))) {
        return Optional.empty();
      }
      return Optional.of(git.toRealPath())
          .filter(real -> real.startsWith(root) && !real.equals(root))
          .map(real -> FileNames.of(root.relativize(real)))
          .filter(path -> !FileRules.isGit(path));
    } catch (IOException | InvalidPathException leadsNowhere) {
      return Optional.empty();
    }
  }

  /** Names the project's workspaces: 32 hexadecimal digits that are the same for the same root. */
  public String id() {
    return Digest.of(FileNames.toBytes(root.toUri().getRawPath().replaceFirst("/$", "")))
        .hex()
        .substring(0, 32);
  }

  /**
   * Identifies the folder that is at the root's path now; null if there is none. The device is no
   * part of it, since its number can change with a reboot. The generation is, since a new folder
   * often gets the inode of a deleted one.
   */
  public @Nullable Long inode() throws IOException {
    return Files.isDirectory(root, NOFOLLOW_LINKS)
        ? (Long) Files.getAttribute(root, "unix:ino")
            ^ ((long) Linux.generation(root) << Integer.SIZE)
        : null;
  }

  /** The absolute path of the directory in which the user stands. */
  public Path here() throws IOException {
    return directory.isEmpty() ? root : root.resolve(FileNames.toPath(directory));
  }

  /**
   * The absolute form of a path that the user wrote, which need not be UTF-8.
   *
   * @throws ImpossibleNameException if it is no path on this system
   */
  public Path resolve(String path) throws IOException {
    try {
      return here().resolve(FileNames.toPath(path)).normalize();
    } catch (InvalidPathException impossible) {
      throw new ImpossibleNameException(path);
    }
  }

  /**
   * Turns a path that the user wrote into a path from the root. Symlinks are not resolved.
   *
   * @param path absolute, or relative to where the user stands
   * @return the empty string for the root itself, and nothing for a path outside the project
   */
  public Optional<String> fromRoot(String path) throws IOException {
    Path absolute = resolve(path);
    return absolute.startsWith(root)
        ? Optional.of(FileNames.of(root.relativize(absolute)))
        : Optional.empty();
  }

  /** As {@link #fromRoot} for any word of a command, which need not be a path on this system. */
  public Optional<String> pathNamedBy(String word) throws IOException {
    try {
      return fromRoot(word);
    } catch (ImpossibleNameException noPath) {
      return Optional.empty();
    }
  }

  /**
   * Turns a pattern that the user wrote into one of gitignore(5) for the root. In {@code api}, the
   * path {@code dist} becomes {@code api/dist}; at the root it becomes {@code /dist}. As in git, a
   * wildcard without a slash, such as {@code *.csv}, matches at any depth below where it is
   * written.
   *
   * @return nothing for a pattern that is outside the project
   */
  public Optional<String> patternFromRoot(String pattern) {
    String text = escape(directory) + "/" + pattern;
    if (pattern.startsWith("/")) {
      String top = root.toString();
      if (!(pattern + "/").startsWith(top + "/")) {
        return Optional.empty();
      }
      text = pattern.substring(top.length());
    }
    List<String> names = new ArrayList<>();
    for (String name : text.split("/", -1)) {
      if (name.equals("..")) {
        if (names.isEmpty()) {
          return Optional.empty();
        }
        names.removeLast();
      } else if (!name.isEmpty() && !name.equals(".")) {
        names.add(name);
      }
    }
    Glob glob = pattern.contains("/") ? null : Glob.parse(Glob.bytes(pattern));
    if (glob != null && !glob.endsInLiteral()) {
      if (directory.isEmpty()) {
        return Optional.of(pattern);
      }
      names.add(names.size() - 1, "**");
    }
    return Optional.of(
        names.size() > 1
            ? String.join("/", names)
            : names.isEmpty() ? "/*" : "/" + names.getFirst());
  }

  /** Returns the pattern that matches just this text. */
  public static String escape(String text) {
    StringBuilder escaped = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char sign = text.charAt(i);
      escaped.append("*?[\\".indexOf(sign) < 0 ? "" : "\\").append(sign);
    }
    return escaped.toString();
  }

  /**
   * Turns a path from the root into the one that the user would write, such as {@code ../a.txt}.
   */
  public String fromHere(String path) {
    StringBuilder up = new StringBuilder();
    String shared = directory;
    while (!shared.isEmpty() && !(path + "/").startsWith(shared + "/")) {
      shared = FileNames.parent(shared);
      up.append("../");
    }
    String rest =
        path.substring(Math.min(path.length(), shared.isEmpty() ? 0 : shared.length() + 1));
    return up.isEmpty() && rest.isEmpty() ? "." : up + rest;
  }
}
