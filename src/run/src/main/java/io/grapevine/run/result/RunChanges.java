package io.grapevine.run.result;

import io.grapevine.files.Blocks;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import java.util.ArrayList;
import java.util.List;

/**
 * What a worker says that a command has changed. Nothing in it is trusted.
 *
 * @param id is the same only for the same result
 * @param outputs the result's tree, with new and changed entries below {@code files/}, and an entry
 *     below {@code deleted/} for each path that is gone
 * @param blocks has the content of its files
 * @param startedNanos the worker's clock before the command started, since 1970
 * @param endedNanos the worker's clock after the command ended
 */
public record RunChanges(
    String id, Tree outputs, Blocks blocks, long startedNanos, long endedNanos) {
  /** A file's time can precede the clock, by up to 2 s on FAT. */
  private static final long CLOCK_STEP_NANOS = 2_000_000_000;

  /** The changes from the tree that was sent. Only what that tree has can be deleted. */
  public List<Change> since(Tree sent) {
    List<Change> changes = new ArrayList<>();
    Tree files = outputs.subtree("files");
    for (Entry after : files.entries()) {
      Entry before = sent.entry(after.path());
      if (!after.equals(before)) {
        changes.add(new Change(after.path(), before, after));
      }
      if (!isFolder(after)) {
        deleteContent(sent, after.path(), changes);
      }
    }
    for (Entry mark : outputs.subtree("deleted").entries()) {
      Entry before = sent.entry(mark.path());
      if (before != null && !isFolder(mark) && files.entry(mark.path()) == null) {
        changes.add(new Change(mark.path(), before, null));
        deleteContent(sent, mark.path(), changes);
      }
    }
    return changes;
  }

  private static boolean isFolder(Entry entry) {
    return entry.type() == Tree.Type.FOLDER;
  }

  private static void deleteContent(Tree sent, String folder, List<Change> changes) {
    for (Entry child : sent.children(folder)) {
      changes.add(new Change(child.path(), child, null));
      deleteContent(sent, child.path(), changes);
    }
  }

  /** Whether the worker's clock showed this time while the command ran. */
  public boolean isDuringRun(long nanos) {
    return nanos >= startedNanos - CLOCK_STEP_NANOS && nanos <= endedNanos;
  }
}
