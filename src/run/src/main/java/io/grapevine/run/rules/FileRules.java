package io.grapevine.run.rules;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.folder.Symlinks;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tells what kind of file a path of a project is, once a tree has been sent.
 *
 * <p>There are three kinds. The user's own files travel both ways. <em>Caches</em> stay where they
 * were made: folders such as {@code node_modules}, folders with a marker such as {@code
 * CACHEDIR.TAG}, and what the lines of {@code .grapevineignore} match. <em>Secrets</em> stay with
 * the requester. A file that was sent is always the user's own, whatever its name.
 *
 * <p>The worker asks {@link #isCache} to learn what survives between runs and does not go back. The
 * requester does not trust it, and asks {@link #admission} before it writes or deletes anything.
 *
 * <p>All paths are relative to the project's root. An instance looks at each folder on the disk
 * once and remembers what it saw, so the worker needs a new one after the command has run. It is
 * safe for several threads.
 */
public final class FileRules {
  /** The name of the files with the user's rules. */
  public static final String IGNORE_FILE = ".grapevineignore";

  private static final Set<String> UNNAMED =
      Set.of("__pycache__", ".pytest_cache", ".mypy_cache", ".ruff_cache", ".gradle");

  /** No system follows more symlinks in one path, so a longer chain leads nowhere. */
  private static final int LINK_HOPS_MAX = 64;

  /** What the requester may do with a path that a worker returns. */
  public enum Admission {
    /** The entry is merged as usual. */
    ALLOWED,
    /** A secret is only created, with mode 600 (a folder with 700). It never replaces a file. */
    SECRET,
    /**
     * The entry would change what later runs send or which peer they talk to. It is written beside
     * the original, as {@code .grapevineignore.run-31}, and never deleted.
     */
    BESIDE,
    /** The path belongs to a cache that {@code --out} does not name. It is not touched. */
    CACHE,
    /** The path belongs to a git repository or to Grapevine itself. It is never touched. */
    FORBIDDEN
  }

  private final Path root;
  private final Tree sent;

  /** Has the content of the sent rules. If it is null, the rules are read from the disk. */
  private final @Nullable Blocks blocks;

  private final Map<String, Glob> out = new LinkedHashMap<>();
  private final List<String> forbidden = new ArrayList<>();
  private final Map<String, Scope> scopes = new ConcurrentHashMap<>();
  private final Map<String, Boolean> foldersWithSentFiles = new ConcurrentHashMap<>();

  private FileRules(Path root, Tree sent, @Nullable Blocks blocks, List<String> out) {
    this.root = root;
    this.sent = sent;
    this.blocks = blocks;
    for (String pattern : out) {
      Glob glob = Glob.parse(Glob.bytes(pattern));
      if (glob != null) {
        this.out.put(pattern, glob);
      }
    }
  }

  /**
   * Returns the rules for a workspace. Markers are looked up on its disk, but the lines of {@code
   * .grapevineignore} are those that were sent, so the command cannot change them.
   *
   * @param blocks has the content of the sent files
   * @param out the patterns of {@code --out}, in the syntax of gitignore(5) without "!"
   */
  public static FileRules atWorker(Path workspace, Tree sent, Blocks blocks, List<String> out) {
    return new FileRules(workspace, sent, blocks, out);
  }

  /**
   * Returns the rules for the project itself, from the markers and the lines that it has now.
   *
   * @param out as for {@link #atWorker}
   * @param forbidden paths that no result may touch, nor anything below them: the peer's own files
   */
  public static FileRules atRequester(
      Path root, Tree sent, List<String> out, Collection<String> forbidden) {
    FileRules rules = new FileRules(root, sent, null, out);
    for (String path : forbidden) {
      rules.forbidden.add(foldPath(path) + "/");
    }
    return rules;
  }

  /**
   * Whether the entry is a cache or is in one. If a folder is a cache, so is everything in it. The
   * root is never one, nor is a sent file or a folder that has one; such a folder can still have
   * caches among its other entries. A folder that was sent empty can be a cache.
   *
   * @param isFolder false for a symlink, wherever it leads
   * @throws IOException if a {@code .grapevineignore} cannot be read or is too large
   */
  public boolean isCache(String path, boolean isFolder) throws IOException {
    if (isFolder) {
      return scope(path).isCache() && !hasSentFiles(path);
    }
    return scope(FileNames.parent(path)).isCacheFile(path) && !isSentFile(path);
  }

  /**
   * Returns the patterns of {@code --out} that match the entry or a folder above it. A cache comes
   * back if there is one. A pattern for any depth, such as {@code *.json}, does not reach into
   * installed packages such as {@code node_modules}.
   */
  public List<String> requestedBy(String path, boolean isFolder) throws IOException {
    if (out.isEmpty()) {
      return List.of();
    }
    String encoded = Glob.bytes(path);
    int packagesDepth = scope(FileNames.parent(path)).packagesDepth();
    List<String> patterns = new ArrayList<>();
    for (Map.Entry<String, Glob> pattern : out.entrySet()) {
      Glob glob = pattern.getValue();
      for (int start = 0, depth = 1; start < encoded.length(); depth++) {
        int slash = encoded.indexOf('/', start);
        String above = slash < 0 ? encoded : encoded.substring(0, slash);
        boolean isInReach = depth <= packagesDepth || glob.fixedDepth() >= packagesDepth;
        if (isInReach && glob.matches(above, 0, start, isFolder || slash >= 0)) {
          patterns.add(pattern.getKey());
          break;
        }
        start = above.length() + 1;
      }
    }
    return patterns;
  }

  /** Whether {@code --out} can match something in a folder, so that a walk has to enter it. */
  public boolean mayHoldRequested(String folder) throws IOException {
    for (Glob glob : out.values()) {
      if (glob.fixedDepth() >= scope(folder).packagesDepth()
          && glob.mayMatchBelow(Glob.bytes(folder))) {
        return true;
      }
    }
    return !requestedBy(folder, true).isEmpty();
  }

  /**
   * Decides what the requester may do with a path that a worker has created, changed or deleted.
   *
   * @param isFolder false for a symlink, wherever it leads
   * @throws IOException if a {@code .grapevineignore} cannot be read or is too large
   */
  public Admission admission(String path, boolean isFolder) throws IOException {
    if (isGit(path) || isForbidden(path)) {
      return Admission.FORBIDDEN;
    }
    if (isCache(path, isFolder)
        && !(isFolder ? mayHoldRequested(path) : !requestedBy(path, false).isEmpty())) {
      return Admission.CACHE;
    }
    String name = fold(FileNames.name(path));
    if (name.equals(IGNORE_FILE) || Secrets.PEER_KEYS.contains(name)) {
      return Admission.BESIDE;
    }
    boolean isSecret =
        isFolder
            ? scope(path).isSecret() && !hasSentFiles(path)
            : scope(FileNames.parent(path)).isSecretFile(name) && !isSentFile(path);
    return isSecret ? Admission.SECRET : Admission.ALLOWED;
  }

  /**
   * Whether a symlink that a command has made may come back. It must not lead out of the project,
   * to a secret or into a {@code .git}, not even over other symlinks. Otherwise a program that
   * publishes a folder of results would publish those files too.
   *
   * @param pending the texts of further symlinks that are not on the disk yet, by their paths
   */
  public boolean admitsLink(String path, String target, Map<String, String> pending)
      throws IOException {
    if (!Tree.Entry.staysInside(path, target)) {
      return false;
    }
    String at = FileNames.parent(path);
    List<String> names = new ArrayList<>(List.of(target.split("/", -1)));
    for (int hops = 0; !names.isEmpty() && hops < LINK_HOPS_MAX; ) {
      String name = names.removeFirst();
      if (name.equals("..")) {
        at = FileNames.parent(at);
      } else if (!name.isEmpty() && !name.equals(".")) {
        String next = FileNames.join(at, name);
        String text = pending.containsKey(next) ? pending.get(next) : linkText(next);
        boolean isSecret =
            Selection.hasSecretName(next) && !isSentFile(next) && !hasSentFiles(next);
        if (isSecret
            || isGit(next)
            || isForbidden(next)
            || (text != null && !Tree.Entry.staysInside(next, text))) {
          return false;
        } else if (text == null) {
          at = next;
        } else {
          names.addAll(0, List.of(text.split("/", -1)));
          hops++;
        }
      }
    }
    return true;
  }

  /** Null unless there is a symlink at this path. */
  private @Nullable String linkText(String path) {
    try {
      return Symlinks.read(root.resolve(FileNames.toPath(path)));
    } catch (IOException noLink) {
      return null;
    }
  }

  private boolean isForbidden(String path) {
    String folded = forbidden.isEmpty() ? "" : foldPath(path) + "/";
    for (String prefix : forbidden) {
      if (folded.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether the path is a {@code .git} or is below one, at any depth and in any spelling that some
   * file system takes for that name.
   */
  public static boolean isGit(String path) {
    for (String name : path.replace('\\', '/').split("/", -1)) {
      if (isGitName(fold(name))) {
        return true;
      }
    }
    return false;
  }

  /** NTFS also knows {@code .git} by its short name (CVE-2019-1353). */
  static boolean isGitName(String foldedName) {
    return foldedName.equals(".git") || foldedName.equals("git~1");
  }

  /**
   * Returns one spelling for all names that a common file system treats as the same. macOS and
   * Windows ignore case, HFS+ also ignores some invisible characters (CVE-2014-9390), and NTFS
   * ignores trailing dots and spaces and takes what follows a colon for the name of a stream.
   */
  public static String fold(String name) {
    boolean isFolded = !name.endsWith(".") && !name.endsWith(" ");
    boolean isAscii = true;
    for (int i = 0; i < name.length(); i++) {
      char sign = name.charAt(i);
      isAscii &= sign < 128;
      isFolded &= sign != ':' && (sign < 'A' || sign > 'Z');
    }
    if (isFolded && isAscii) {
      return name;
    }
    String text = name;
    if (!isAscii) {
      StringBuilder visible = new StringBuilder();
      name.codePoints()
          .filter(point -> Character.getType(point) != Character.FORMAT)
          .forEach(visible::appendCodePoint);
      text = Normalizer.normalize(visible, Normalizer.Form.NFC).toUpperCase(Locale.ROOT);
    }
    int end = text.indexOf(':') > 0 ? text.indexOf(':') : text.length();
    while (end > 1 && (text.charAt(end - 1) == '.' || text.charAt(end - 1) == ' ')) {
      end--;
    }
    return text.substring(0, end).toLowerCase(Locale.ROOT);
  }

  private static String foldPath(String path) {
    String[] names = path.split("/", -1);
    for (int i = 0; i < names.length; i++) {
      names[i] = fold(names[i]);
    }
    return String.join("/", names);
  }

  private boolean isSentFile(String path) {
    Tree.Entry entry = sent.entry(path);
    return entry != null && entry.type() != Tree.Type.FOLDER;
  }

  /** Whether a file or a symlink at any depth of the folder was sent. */
  public boolean hasSentFiles(String folder) {
    return sent.entry(folder) != null
        && foldersWithSentFiles.computeIfAbsent(
            folder,
            _ ->
                sent.subtree(folder).entries().stream()
                    .anyMatch(entry -> entry.type() != Tree.Type.FOLDER));
  }

  private Scope scope(String folder) throws IOException {
    Scope scope = scopes.get(folder);
    if (scope != null) {
      return scope;
    }
    Path place = folder.isEmpty() ? root : root.resolve(FileNames.toPath(folder));
    Predicate<String> has =
        name ->
            Files.exists(place.resolve(name)) || sent.entry(FileNames.join(folder, name)) != null;
    scope =
        folder.isEmpty()
            ? Scope.top(root, has)
            : scope(FileNames.parent(folder)).enter(folder, has, this::hasSentFiles);
    if (!scope.isCache()) {
      try (InputStream rules = openRules(folder, place.resolve(IGNORE_FILE))) {
        scope = rules == null ? scope : scope.with(scope.ignore().plus(folder, rules));
      }
    }
    scopes.put(folder, scope);
    return scope;
  }

  private @Nullable InputStream openRules(String folder, Path file) throws IOException {
    if (blocks == null) {
      return Files.isRegularFile(file, NOFOLLOW_LINKS) ? Files.newInputStream(file) : null;
    }
    Tree.Entry entry = sent.entry(FileNames.join(folder, IGNORE_FILE));
    BlobId content = entry == null ? null : entry.content();
    return content == null ? null : Blobs.read(blocks, content);
  }

  /** Those of some caches that a user thinks about. Most tools' own notes are not among them. */
  public static List<String> worthNaming(Collection<String> caches) {
    return caches.stream().filter(path -> !UNNAMED.contains(FileNames.name(path))).toList();
  }

  /**
   * How many levels below a cache it takes to see whether it has changed. A folder of installed
   * packages is huge, and its installer changes the level at which the packages are.
   */
  public static int depthOfChanges(Path cache) {
    if (Files.exists(cache.resolve("pyvenv.cfg"))) {
      return 3; // lib/python3.13/site-packages
    }
    return cache.endsWith("node_modules") ? 1 : Integer.MAX_VALUE;
  }
}
