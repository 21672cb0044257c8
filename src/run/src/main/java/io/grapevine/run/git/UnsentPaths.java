package io.grapevine.run.git;

import io.grapevine.files.FileNames;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * What a run does not send of a work tree. Git's objects must not carry it there either.
 *
 * @param paths the files and directories that are here and do not go, relative to the work tree
 * @param secretNames tells from a path alone whether it looks like a secret. It is asked for paths
 *     that exist only in the index or in the history
 */
public record UnsentPaths(Set<String> paths, Predicate<String> secretNames) {
  boolean contains(String path) {
    for (String at = path; !at.isEmpty(); at = FileNames.parent(at)) {
      if (paths.contains(at)) {
        return true;
      }
    }
    return false;
  }

  boolean hasSecretName(String path) {
    return secretNames.test(path);
  }

  /** The same for the work tree of a submodule. */
  UnsentPaths below(String directory) {
    String prefix = directory + "/";
    return new UnsentPaths(
        paths.stream()
            .filter(path -> path.startsWith(prefix))
            .map(path -> path.substring(prefix.length()))
            .collect(Collectors.toSet()),
        path -> secretNames.test(prefix + path));
  }
}
