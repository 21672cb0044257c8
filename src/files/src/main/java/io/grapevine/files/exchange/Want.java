package io.grapevine.files.exchange;

import io.grapevine.files.Branch;
import io.grapevine.files.Node;
import io.grapevine.job.data.BlobId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A node at its place in a tree that is being fetched. Its mutable fields belong to a download. */
final class Want {
  final Node node;
  final @Nullable Want parent;

  /** The zero-based index of this node among its parent's children. */
  final int number;

  final Branch branch;

  /** The next want for the same block in another role, such as a file that is also a directory. */
  @Nullable Want twin;

  /** Whether a request for this block is in flight to a source. */
  boolean isAtSource;

  boolean hasArrived;

  Want(Node node, @Nullable Want parent, int number, Branch branch) {
    this.node = node;
    this.parent = parent;
    this.number = number;
    this.branch = branch;
  }

  BlobId block() {
    return node.block();
  }

  boolean isSiblingOf(Want other) {
    return Objects.equals(parent, other.parent);
  }

  /** The child indexes that lead from the root down to this node's parent. */
  List<Integer> pathToParent() {
    List<Integer> path = new ArrayList<>();
    for (Want above = parent; above != null; above = above.parent) {
      path.add(above.number);
    }
    return path.reversed();
  }
}
