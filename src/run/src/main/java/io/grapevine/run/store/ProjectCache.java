package io.grapevine.run.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.job.data.Digest;
import io.grapevine.limits.BoundedMap;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.request.StandingOptions;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What the peer remembers of the user's projects, to make the next run faster and its messages
 * shorter. Losing it does no harm. Safe for use by many threads.
 */
public final class ProjectCache {
  private static final int INDEXES_MAX = 16;

  private final Path data;
  private final Path directory;

  /** The indexes of the latest folders, so that a warm run parses none. The heap comes first. */
  private final BoundedMap<Path, SoftReference<FolderIndex>> indexes =
      new BoundedMap<>(INDEXES_MAX);

  /**
   * @param data the peer's private directory
   */
  public ProjectCache(Path data) {
    this.data = data;
    directory = data.resolve("projects");
  }

  /** The file that has one kind of knowledge about a path. */
  public Path file(String kind, Path path) throws IOException {
    return Files.createDirectories(directory)
        .resolve(Digest.of(path.toString().getBytes(UTF_8)) + "." + kind);
  }

  /** The directory for the generated copies of repositories. */
  public Path git() {
    return directory.resolve("git");
  }

  /**
   * The index of a project's root, or of a path of {@code --with}.
   *
   * @param kind keeps the indexes apart if one path is sent in both ways
   */
  public synchronized FolderIndex index(String kind, Path root) throws IOException {
    Path file = file(kind, root);
    FolderIndex index =
        Optional.ofNullable(indexes.remove(file))
            .map(SoftReference::get)
            .orElseGet(() -> new FolderIndex(file));
    indexes.put(file, new SoftReference<>(index));
    return index;
  }

  /**
   * The real paths that have the keys of a peer, the records or options of runs, or the program.
   */
  public List<Path> ownFolders(User user) throws IOException {
    Terminal terminal = user.terminal();
    List<Path> folders = new ArrayList<>(List.of(data, terminal.state(), terminal.cache()));
    folders.add(StandingOptions.folder(terminal));
    folders.addAll(Installer.programPaths(terminal));
    new PeerFolders(terminal).known().forEach(known -> folders.add(known.resolve("data")));
    List<Path> real = new ArrayList<>();
    for (Path folder : folders) {
      real.add(realPath(folder));
    }
    return real;
  }

  /** Also of a folder that does not exist yet, since a result could create it. */
  private static Path realPath(Path folder) throws IOException {
    Path parent = folder.getParent();
    if (Files.exists(folder)) {
      return folder.toRealPath();
    }
    return parent == null ? folder : realPath(parent).resolve(folder.getFileName());
  }
}
