package io.grapevine.run.receive;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.cli.client.Json;
import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree.Change;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.rules.Selection;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Keeps a folder a cache after {@code --out} has fetched a part of it.
 *
 * <p>CMake's {@code build} is a cache only by its {@code CMakeCache.txt}. If {@code build/app}
 * comes back alone, the folder here looks like the user's own, and the next run would replace the
 * whole build at the worker with that one file. So the folder gets a marker of its own.
 *
 * @param root of the project
 * @param list the file of the run that names the folders which it has marked
 */
public record FetchedCaches(Path root, Path list) {
  public FetchedCaches(Run run) {
    this(run.project().root(), run.file("marked"));
  }

  /**
   * Marks the worker's caches into which a merge has written, unless they are caches here already.
   * It is safe to repeat.
   *
   * @param caches the paths that the worker has named, which are not trusted
   * @param changes what the merge has done
   * @param rules that have not looked at the disk before the merge
   */
  void mark(Collection<String> caches, List<Change> changes, FileRules rules) throws IOException {
    Set<String> written = new HashSet<>();
    for (Change change : changes) {
      String at = change.after() == null ? "" : FileNames.parent(change.path());
      while (!at.isEmpty() && written.add(at)) {
        at = FileNames.parent(at);
      }
    }
    Set<String> marked = new TreeSet<>();
    for (String cache : caches) {
      if (written.contains(cache) && !rules.hasSentFiles(cache) && !rules.isCache(cache, true)) {
        marked.add(cache);
      }
    }
    if (!marked.isEmpty()) {
      marked.addAll(marked());
      Disk.replace(list, Json.write(List.copyOf(marked)));
      restore();
    }
  }

  /** Removes the markers of this run, which would keep an undo from removing their folders. */
  public void unmark() throws IOException {
    for (Path folder : folders()) {
      Files.deleteIfExists(folder.resolve(Selection.CACHE_MARKER));
    }
  }

  /** Puts the marker into each folder of the list that has something in it. */
  public void restore() throws IOException {
    for (Path folder : folders()) {
      try (Stream<Path> entries = Files.list(folder)) {
        if (entries.findAny().isPresent()) {
          Disk.replace(folder.resolve(Selection.CACHE_MARKER), new byte[0]);
        }
      }
    }
  }

  private List<String> marked() throws IOException {
    return Files.exists(list) ? Json.strings(Json.read(Files.readAllBytes(list))) : List.of();
  }

  /** The folders of the list that exist, and are not reached through a symlink. */
  private List<Path> folders() throws IOException {
    List<Path> folders = new ArrayList<>();
    for (String path : marked()) {
      Path inside = FileNames.toPath(path);
      Path folder = root.resolve(inside);
      if (Files.isDirectory(folder, NOFOLLOW_LINKS)
          && folder.toRealPath().equals(root.toRealPath().resolve(inside))) {
        folders.add(folder);
      }
    }
    return folders;
  }
}
