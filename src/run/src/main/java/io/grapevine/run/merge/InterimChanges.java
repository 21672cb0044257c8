package io.grapevine.run.merge;

import io.grapevine.files.Tree;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.result.RunChanges;
import java.util.Set;

/**
 * What a command that still runs has changed so far. Nothing in it is trusted.
 *
 * @param paths at and below which the worker was asked to look
 * @param unread the paths that the worker could not read, so that they may differ in any way
 */
public record InterimChanges(RunChanges changes, Set<String> paths, Set<String> unread) {
  /** Whether a path that the changes lack is as it was sent. */
  boolean covers(String path) {
    return Folders.isAtOrBelow(path, paths)
        && !Folders.isAtOrBelow(path, unread)
        && !unread.contains(".");
  }

  /** Whether a change is within the paths, or gives one of them a directory to be in. */
  boolean wasAskedFor(Tree.Change change) {
    return Folders.isAtOrBelow(change.path(), paths)
        || (MergePlan.isFolder(change.after())
            && paths.stream().anyMatch(path -> path.startsWith(change.path() + "/")));
  }
}
