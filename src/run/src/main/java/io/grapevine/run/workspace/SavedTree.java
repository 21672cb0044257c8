package io.grapevine.run.workspace;

import io.grapevine.files.Tree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A tree that a workspace remembers across restarts. If its file is lost, the tree is empty. */
final class SavedTree {
  private final Path file;
  private volatile Tree tree = Tree.EMPTY;
  private boolean isSaved = true;

  SavedTree(Path file) {
    this.file = file;
    try {
      tree = Tree.parse(Files.readAllBytes(file));
    } catch (IOException missingOrDamaged) {
      tree = Tree.EMPTY;
    }
  }

  Tree get() {
    return tree;
  }

  void set(Tree next) {
    isSaved &= next.id().equals(tree.id());
    tree = next;
  }

  /** Writes the file if the tree has changed, without an fsync. A torn file fails its digests. */
  void save() {
    try {
      if (!isSaved) {
        Files.write(file, tree.toBytes());
        isSaved = true;
      }
    } catch (IOException _) {
      // The next call tries again.
    }
  }
}
