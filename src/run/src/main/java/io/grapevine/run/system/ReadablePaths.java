package io.grapevine.run.system;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The files of the owner that a command may read: some roots, without the secrets inside them.
 *
 * <p>Landlock knows no exceptions, and a mount that covers a secret falls off when an editor
 * replaces the file. So a directory that contains a secret is never opened as a whole. Its other
 * entries are opened one by one. For the root {@code /opt} and the secret {@code /opt/peer/data},
 * these may be {@code /opt/jdk} and {@code /opt/peer/peer.jar}.
 */
public final class ReadablePaths {
  /** As many as Linux follows in one path. */
  private static final int LINKS_MAX = 40;

  private final List<Path> roots;
  private final List<Path> secrets;
  private final SortedSet<Path> paths = new TreeSet<>();
  private final SortedMap<Path, Path> links = new TreeMap<>();

  /**
   * Looks at the disk now.
   *
   * @param roots absolute paths; those that are missing are ignored
   * @param secrets files and directories that stay closed, even if they are created later
   */
  public ReadablePaths(List<Path> roots, List<Path> secrets) throws IOException {
    this.roots = roots;
    this.secrets = secrets.stream().map(ReadablePaths::real).toList();
    for (Path root : roots) {
      if (Files.exists(root)) {
        addLinksOf(root, 0);
        add(real(root));
      }
    }
    paths.removeAll(paths.stream().filter(this::isInsideAnother).toList());
    links.keySet().removeIf(this::isInsideAnother);
  }

  /** The path without links, as far as it exists. */
  public static Path real(Path path) {
    try {
      return path.toRealPath();
    } catch (IOException absent) {
      Path absolute = path.toAbsolutePath().normalize();
      Path parent = absolute.getParent();
      return parent == null ? absolute : real(parent).resolve(absolute.getFileName());
    }
  }

  /** Real paths below which everything is readable. None lies inside another. */
  public Set<Path> paths() {
    return paths;
  }

  /**
   * The symlinks outside of {@link #paths} that lead there, such as {@code /bin}, with their
   * targets.
   */
  public Map<Path, Path> links() {
    return links;
  }

  /** Whether a path is inside or above a root, a readable path or a symlink. */
  public boolean overlaps(Path path) {
    return Stream.of(roots, paths, links.keySet())
        .flatMap(Collection::stream)
        .anyMatch(other -> path.startsWith(other) || other.startsWith(path));
  }

  private void add(Path real) throws IOException {
    if (secrets.stream().anyMatch(real::startsWith)) {
      return;
    }
    if (secrets.stream().noneMatch(secret -> secret.startsWith(real))) {
      paths.add(real);
    } else if (Files.isDirectory(real) && Files.isReadable(real)) {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(real)) {
        for (Path entry : entries) {
          if (Files.isSymbolicLink(entry)) {
            links.put(entry, Files.readSymbolicLink(entry));
          } else if (Files.isDirectory(entry) || Files.isRegularFile(entry)) {
            add(entry);
          }
        }
      }
    }
  }

  private void addLinksOf(Path path, int depth) throws IOException {
    Path parent = Path.of("/");
    for (Path name : path) {
      Path step = parent.resolve(name).normalize();
      if (depth < LINKS_MAX && Files.isSymbolicLink(step)) {
        Path target = Files.readSymbolicLink(step);
        links.put(step, target);
        addLinksOf(parent.resolve(target), depth + 1);
        step = real(step);
      }
      parent = step;
    }
  }

  private boolean isInsideAnother(Path path) {
    Path parent = path.getParent();
    return parent != null && (paths.contains(parent) || isInsideAnother(parent));
  }
}
