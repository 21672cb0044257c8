package io.grapevine.run.rules;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.run.folder.FileStamp;
import io.grapevine.run.folder.FolderScan;
import io.grapevine.run.folder.FolderScan.Found;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.folder.OpenFolder;
import io.grapevine.run.git.TrackedFiles;
import io.grapevine.run.rules.SendMemory.Fact;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the files that leave this machine, in one walk over a project or over a folder of {@code
 * --with}. {@link FileRules} describes the kinds of file.
 *
 * <p>What a line of {@code .grapevineignore} excludes always stays here. Other caches stay here
 * unless git tracks them, since their names and markers are only a guess. Secrets stay here unless
 * git tracks them and they are unchanged, since such a file is already known to everyone who can
 * clone the repository. No line of {@code .grapevineignore} can send a secret, because a clone or a
 * worker can write such lines. Symlinks are never followed.
 *
 * <p>An ordinary file costs one {@code stat} and a few set lookups. Git is asked only about paths
 * that would stay, and a file is opened only if it is new and looks like a private key.
 */
public final class Selection {
  /** The reason for a path that is a cache by its name or by a marker. */
  public static final String CACHE = "a cache";

  /** The reason for a path that a line of the user excludes. */
  public static final String IGNORED = "in " + FileRules.IGNORE_FILE;

  /** The reason for a path that holds credentials. */
  public static final String SECRET = "a secret";

  /** The reason for a path that holds the keys of a peer or the records of runs. */
  public static final String OWN = "Grapevine's own files";

  /** The reason for a folder with the results of an earlier run. */
  public static final String RESULTS = "results of a run; name the folder to send it";

  /** The empty file that marks a folder of results. No worker can create it. */
  public static final String RESULTS_MARKER = OpenFolder.TEMPORARY + "results";

  /** The empty file that marks a cache from which {@code --out} has fetched only a part. */
  public static final String CACHE_MARKER = OpenFolder.TEMPORARY + "cache";

  private final Path root;
  private final TrackedFiles tracked;
  private final Map<String, String> excluded;
  private final SendMemory memory;

  /** Keeps the paths of several selections apart in one memory. */
  private final long rootHash;

  private final Listing listing = new Listing();
  private final Set<String> repositories = new TreeSet<>();
  private Predicate<String> wantsResults = _ -> true;

  /**
   * @param root a real path
   * @param excluded paths below the root that never go, each with its reason; a path whose reason
   *     is empty is not reported
   * @param memory tells what the last run sent, and learns what this one sends
   */
  public Selection(
      Path root, TrackedFiles tracked, Map<String, String> excluded, SendMemory memory) {
    this.root = root;
    this.tracked = tracked;
    this.excluded = excluded;
    this.memory = memory;
    this.rootHash = root.hashCode();
  }

  /** Leaves out the folders of results, except those whose paths pass a test. */
  public Selection withResultsOnly(Predicate<String> isWanted) {
    wantsResults = isWanted;
    return this;
  }

  /**
   * Walks over the root, which is a folder. Call this or {@link #listFile} once.
   *
   * @throws IOException if there are too many files, or a {@code .grapevineignore} is unusable
   */
  public Listing list() throws IOException {
    FolderScan.walk(root, List.of(""), new Filter(null, Scope.top(root, _ -> false)));
    return listing.requireComplete(root);
  }

  /** Lists the root, which is a file that the user has named, whatever the rules say about it. */
  public Listing listFile(String name) throws IOException {
    Path folder = Objects.requireNonNull(root.getParent());
    FileStamp stamp = FileStamp.of(root);
    if (stamp != null) {
      listing.add(new Found(name, folder, FileNames.of(folder.relativize(root)), stamp, null));
    }
    return listing;
  }

  /** The paths that stay here, each with its reason. The content of a folder is not listed. */
  public SortedMap<String, String> leftOut() {
    return listing.leftOut();
  }

  /** The topmost paths of the caches that exist here. */
  public List<String> caches() {
    return leftOut().entrySet().stream()
        .filter(it -> it.getValue().equals(CACHE) || it.getValue().equals(IGNORED))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** The folders below the root that have a {@code .git} of their own. */
  public Set<String> repositories() {
    return Collections.unmodifiableSet(repositories);
  }

  /** Whether a real path is a secret by its name, by a folder above it, or by its content. */
  public static boolean isSecret(Path path) throws IOException {
    FileStamp stamp = FileStamp.of(path);
    return hasSecretName(FileNames.of(path), stamp != null && stamp.isFolder())
        || (stamp != null && stamp.isFile() && Secrets.isKey(beginning(path)));
  }

  /** Whether a file, which need not exist, is a secret by its name or by a folder above it. */
  public static boolean hasSecretName(String path) {
    return hasSecretName(path, false);
  }

  private static boolean hasSecretName(String path, boolean isFolder) {
    String[] names = path.split("/", -1);
    String folder = "";
    for (int i = 0; i < names.length; i++) {
      String name = FileRules.fold(names[i]);
      if (Secrets.isSecret(folder, name, isFolder || i < names.length - 1)) {
        return true;
      }
      folder = name;
    }
    return false;
  }

  private static byte[] beginning(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file, NOFOLLOW_LINKS)) {
      return in.readNBytes(Secrets.KEY_SIZE_MAX);
    }
  }

  private Path place(String path) throws IOException {
    return root.resolve(FileNames.toPath(path));
  }

  private boolean hasSources(String folder) {
    return memory.knows(Fact.FOLDER_HAD_FILES, folder, rootHash) || tracked.isTracked(folder);
  }

  private boolean leaveOut(String path, String reason) {
    return !reason.isEmpty() && listing.leaveOut(path, reason);
  }

  /** Judges the entries of one folder. */
  private final class Filter implements FolderScan.Visitor {
    private final @Nullable Filter parent;
    private final Scope scope;
    private boolean hasFiles;

    Filter(@Nullable Filter parent, Scope scope) {
      this.parent = parent;
      this.scope = scope;
    }

    @Override
    public void skipped(String path, String reason) {
      listing.leaveOut(path, reason);
    }

    @Override
    public boolean visit(Found entry) throws IOException {
      String path = entry.path();
      String name = FileNames.name(path);
      FileStamp stamp = entry.stamp();
      String folded = FileRules.fold(name);
      if (name.equals(".git") && !scope.path().isEmpty()) {
        repositories.add(scope.path());
      }
      // The drafts of a merge that is under way are not the user's either.
      boolean isInternal = FileRules.isGitName(folded) || name.startsWith(OpenFolder.TEMPORARY);
      String reason = isInternal ? "" : excluded.get(path);
      if (reason != null) {
        return leaveOut(path, reason);
      }
      if (stamp.isFolder()) {
        // This saves opening a cache, which can be huge or unreadable. Markers are seen in enter.
        return admits(path, scope.enter(path, _ -> false, _ -> false));
      }
      if (stamp.type() == Tree.Type.LINK
          && name.equals(FileRules.IGNORE_FILE)
          && !scope.isCache()) {
        throw new IOException(
            "%s is a symlink, and rules are not read through one. Replace it with a copy."
                .formatted(FileNames.printable(path)));
      }
      // The worker needs the rules, also those that match their own file.
      boolean byLine = !name.equals(FileRules.IGNORE_FILE) && isIgnored(path, false);
      if (byLine || (scope.isCache() && !tracked.isTracked(path))) {
        return leaveOut(path, scope.isSecretFile(folded) ? SECRET : byLine ? IGNORED : CACHE);
      }
      if (isSecretFile(path, folded, stamp)
          && !(stamp.isFile() ? tracked.isUnchanged(path) : tracked.isTracked(path))) {
        return leaveOut(path, SECRET);
      }

      for (Filter above = this; above != null && !above.hasFiles; above = above.parent) {
        above.hasFiles = true;
        memory.record(Fact.FOLDER_HAD_FILES, above.scope.path(), rootHash);
      }
      return listing.add(entry);
    }

    private boolean isSecretFile(String path, String folded, FileStamp stamp) throws IOException {
      if (scope.isSecretFile(folded)) {
        return scope.isSecret()
            || !(folded.endsWith(".pem") && stamp.isFile() && Secrets.isPublic(place(path)));
      }
      if (!stamp.isFile() || !Secrets.mayBeKey(folded, stamp.mode(), stamp.size())) {
        return false;
      }
      long detail = rootHash + SendMemory.detail(stamp);
      if (!memory.knows(Fact.FILE_INSPECTED, path, detail)
          && Secrets.isKey(beginning(place(path)))) {
        return true;
      }
      memory.record(Fact.FILE_INSPECTED, path, detail);
      return false;
    }

    /**
     * A cache or a folder of secrets is entered only for the files that git tracks in it, and not
     * at all if a line excludes it.
     */
    private boolean admits(String path, Scope inner) {
      if (!inner.isCache() && !inner.isSecret()) {
        return true;
      }
      boolean byLine = isIgnored(path, true);
      return (!byLine && tracked.isTracked(path))
          || leaveOut(path, inner.isSecret() ? SECRET : byLine ? IGNORED : CACHE);
    }

    private boolean isIgnored(String path, boolean isFolder) {
      return scope.ignore().match(path, isFolder) == IgnoreRules.Match.EXCLUDED;
    }

    @Override
    public @Nullable Filter enter(Found folder, Set<String> names) throws IOException {
      String path = folder.path();
      Scope inner;
      if (path.isEmpty()) {
        inner = Scope.top(root, names::contains);
      } else {
        inner = scope.enter(path, names::contains, Selection.this::hasSources);
        if (names.contains("peer.key") && names.contains("access.key")) {
          leaveOut(path, OWN);
          return null;
        } else if (names.contains(RESULTS_MARKER)
            && !wantsResults.test(path)
            && !tracked.isTracked(path)) {
          leaveOut(path, RESULTS);
          return null;
        } else if (!admits(path, inner) || !listing.add(folder)) {
          return null;
        }
      }
      if (!inner.isCache() && names.contains(FileRules.IGNORE_FILE)) {
        inner = inner.with(readRules(path, inner.ignore()));
      }
      return new Filter(this, inner);
    }

    private IgnoreRules readRules(String folder, IgnoreRules above) throws IOException {
      Path file = place(FileNames.join(folder, FileRules.IGNORE_FILE));
      if (!Files.isRegularFile(file, NOFOLLOW_LINKS)) {
        return above;
      }
      try (InputStream in = Files.newInputStream(file, NOFOLLOW_LINKS)) {
        return above.plus(folder, in);
      }
    }
  }
}
