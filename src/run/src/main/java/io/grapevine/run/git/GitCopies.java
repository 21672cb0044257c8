package io.grapevine.run.git;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.files.FileNames;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Generates the {@code .git} directories that a run sends in place of the real ones.
 *
 * <p>A copy is a plain repository, whatever the original is: a linked worktree, a submodule, with a
 * split index or with reftables. It has HEAD, the index, the commits and tags that {@code git
 * describe} reads, and the trees and blobs of HEAD and of the index. Earlier trees and blobs go
 * only on request. Its configuration is generated ({@link GitSettings}), and it has no hooks.
 *
 * <p>The blobs are a second, compressed copy of each tracked file. That is deliberate. Once the
 * command has edited a file, nothing else has the old content, and {@code git diff}, {@code git
 * stash} and pre-commit need it. The worker could rebuild the blobs from the files, but it would
 * have to hash and compress the project before each first command. The packs travel once ({@link
 * GitPacks}).
 *
 * <p>The content of a left-out file never goes, in no version. If such a file equals the index, the
 * copy marks it skip-worktree, so that {@code git status} answers as here. Otherwise it shows as
 * deleted instead of modified, and the work tree is dirty in both places.
 *
 * <p>Copies are cached. While nothing that they depend on has changed, no git process is started.
 * Those that no run has used for two weeks are deleted when a new one is made.
 */
public final class GitCopies {
  private static final Duration UNUSED_MAX = Duration.ofDays(14);

  /** A file lock excludes other processes, and fails for a second thread of this one. */
  private static final ReentrantLock THREADS = new ReentrantLock();

  private final Path cache;
  private final Map<String, String> environment;
  private final boolean withHistory;

  /**
   * @param cache a directory outside the project, which all projects may share
   * @param environment the peer's own variables, with which git is found and started
   * @param withHistory whether all branches and tags go, with the files of all their commits
   */
  public GitCopies(Path cache, Map<String, String> environment, boolean withHistory) {
    this.cache = cache;
    this.environment = environment;
    this.withHistory = withHistory;
  }

  /**
   * Brings the copies of a project's repository and of its submodules up to date.
   *
   * @return the generated directories by the path that each has in the project, such as {@code
   *     .git} and {@code deps/lib/.git}. It is empty if the root is not that of a work tree
   * @throws GitException if git is not installed or does not read the repository
   */
  public Map<String, Path> update(Path root, UnsentPaths leftOut) throws IOException {
    Map<String, Path> copies = new LinkedHashMap<>();
    if (Repository.isAt(root)) {
      add(Repository.of(root, environment, cache), "", leftOut, copies);
    }
    return copies;
  }

  private void add(
      Repository repository, String path, UnsentPaths leftOut, Map<String, Path> copies)
      throws IOException {
    Path home = cache.resolve(repository.key() + (withHistory ? ".history" : ".head"));
    if (!Files.isDirectory(home)) {
      PrivateFiles.createDirectories(home);
      deleteUnused();
    }
    Files.setLastModifiedTime(home, FileTime.from(Instant.now()));
    Collection<String> submodules;
    THREADS.lock();
    try (FileChannel lock = FileChannel.open(home.resolve("lock"), CREATE, WRITE)) {
      lock.lock();
      submodules = refresh(repository, leftOut, home);
    } finally {
      THREADS.unlock();
    }
    copies.put(FileNames.join(path, ".git"), CopyWriter.copyIn(home));
    for (String submodule : submodules) {
      Path place = repository.root().resolve(FileNames.toPath(submodule));
      if (!leftOut.contains(submodule)
          && Repository.isAt(place)
          && place.toRealPath().equals(place)) {
        add(
            Repository.of(place, environment, cache),
            FileNames.join(path, submodule),
            leftOut.below(submodule),
            copies);
      }
    }
  }

  /** Worktrees come and go, and each leaves a copy. */
  private void deleteUnused() {
    Instant limit = Instant.now().minus(UNUSED_MAX);
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(cache)) {
      for (Path entry : entries) {
        if (Files.getLastModifiedTime(entry).toInstant().isBefore(limit)) {
          CopyWriter.deleteAllBut(Set.of(), entry);
        }
      }
    } catch (IOException | UncheckedIOException _) {
      // Another run is deleting the same files. What remains goes with the next new copy.
    }
  }

  /** Writes the copy unless it is current, and returns the paths of the submodules. */
  private Collection<String> refresh(Repository repository, UnsentPaths leftOut, Path home)
      throws IOException {
    Path file = home.resolve("state");
    // This is taken first, so that a commit during the writing is noticed by the next run.
    String fingerprint = fingerprint(repository, leftOut);
    State state = State.read(file);
    if (!state.fingerprint().equals(fingerprint + Fingerprint.of(state.sources()))
        || !Files.exists(CopyWriter.copyIn(home).resolve("HEAD"))) {
      Files.deleteIfExists(file);
      CopyWriter.Written written =
          new CopyWriter(repository, environment, home).write(leftOut, withHistory);
      state =
          new State(
              fingerprint + Fingerprint.of(written.sources()),
              written.sources(),
              written.submodules());
      state.write(file);
    }
    return state.submodules();
  }

  private static String fingerprint(Repository repository, UnsentPaths leftOut) throws IOException {
    List<Path> files = new ArrayList<>(repository.refFiles());
    files.add(repository.own().resolve("index"));
    files.add(repository.common().resolve("shallow"));
    Refs.OPERATION_HEADS.forEach(name -> files.add(repository.own().resolve(name)));
    String paths = String.join("\0", new TreeSet<>(leftOut.paths()));
    return Fingerprint.of(files) + Digest.of(FileNames.toBytes(paths));
  }

  /**
   * What is remembered about a copy. It is stored as fields with NULs between them: the
   * fingerprint, the sources, an empty field, and the submodules.
   */
  private record State(
      String fingerprint, Collection<Path> sources, Collection<String> submodules) {
    static State read(Path file) throws IOException {
      String text = Files.exists(file) ? FileNames.fromBytes(Files.readAllBytes(file)) : "";
      List<String> fields = List.of(text.split("\0", -1));
      int gap = fields.indexOf("");
      if (gap < 1) {
        return new State("", List.of(), List.of());
      }
      return new State(
          fields.getFirst(),
          fields.subList(1, gap).stream().map(uri -> Path.of(URI.create(uri))).toList(),
          fields.subList(gap + 1, fields.size()));
    }

    void write(Path file) throws IOException {
      List<String> fields = new ArrayList<>(List.of(fingerprint));
      sources.forEach(source -> fields.add(source.toUri().toString()));
      fields.add("");
      fields.addAll(submodules);
      Disk.replace(file, FileNames.toBytes(String.join("\0", fields)));
    }
  }
}
