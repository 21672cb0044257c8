package io.grapevine.run.rules;

import io.grapevine.files.FileNames;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Applies the rules of {@link Selection} to bare paths, for clients whose disk this process cannot
 * see: the page and the Python package. So it knows neither what git tracks nor what a file holds.
 */
public final class PathSelection {
  private final Map<String, String> ignoreFiles;
  private final Set<String> existing = new HashSet<>();
  private final Map<String, Scope> scopes = new HashMap<>();
  private final SortedMap<String, String> leftOut = new TreeMap<>();

  private PathSelection(Map<String, String> ignoreFiles) {
    this.ignoreFiles = ignoreFiles;
  }

  /**
   * Returns the outermost paths that must stay, each with its reason.
   *
   * @param paths relative, with slashes. The path of a folder ends in one, and may be missing if
   *     something in the folder is given
   * @param ignoreFiles the text of each {@code .grapevineignore}, by the path of its folder
   * @throws IOException if the rules are too large
   */
  public static SortedMap<String, String> leftOut(
      Collection<String> paths, Map<String, String> ignoreFiles) throws IOException {
    PathSelection selection = new PathSelection(ignoreFiles);
    for (String path : paths) {
      selection.existing.add(path.endsWith("/") ? FileNames.parent(path) : path);
    }
    for (String path : paths) {
      selection.judge(path);
    }
    return selection.leftOut;
  }

  private void judge(String path) throws IOException {
    Scope scope = scopes.get("");
    if (scope == null) {
      scope = remember(Scope.top(Path.of(""), has("")));
    }
    for (int end = path.indexOf('/'); end > 0; end = path.indexOf('/', end + 1)) {
      String folder = path.substring(0, end);
      if (leftOut.containsKey(folder)) {
        return;
      }
      Scope inner = scopes.get(folder);
      if (inner == null) {
        inner = scope.enter(folder, has(folder), _ -> false);
        if (FileRules.isGitName(inner.name()) || inner.isSecret() || inner.isCache()) {
          leftOut.put(folder, reason(inner.name(), inner.isSecret(), scope, folder, true));
          return;
        }
        inner = remember(inner);
      }
      scope = inner;
    }
    String name = FileRules.fold(FileNames.name(path));
    boolean isCache = scope.isCacheFile(path) && !name.equals(FileRules.IGNORE_FILE);
    if (!name.isEmpty() && (FileRules.isGitName(name) || scope.isSecretFile(name) || isCache)) {
      leftOut.put(path, reason(name, scope.isSecretFile(name), scope, path, false));
    }
  }

  private static String reason(
      String name, boolean isSecret, Scope outer, String path, boolean isFolder) {
    if (FileRules.isGitName(name)) {
      return "a repository";
    } else if (isSecret) {
      return Selection.SECRET;
    }
    boolean isIgnored = outer.ignore().match(path, isFolder) == IgnoreRules.Match.EXCLUDED;
    return isIgnored ? Selection.IGNORED : Selection.CACHE;
  }

  private Predicate<String> has(String folder) {
    return name -> existing.contains(FileNames.join(folder, name));
  }

  /** Adds the folder's own rules to its scope. */
  private Scope remember(Scope scope) throws IOException {
    String text = ignoreFiles.get(scope.path());
    Scope complete =
        text == null
            ? scope
            : scope.with(
                scope
                    .ignore()
                    .plus(scope.path(), new ByteArrayInputStream(FileNames.toBytes(text))));
    scopes.put(scope.path(), complete);
    return complete;
  }
}
