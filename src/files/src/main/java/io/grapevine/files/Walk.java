package io.grapevine.files;

import io.grapevine.job.data.BlobId;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;

/**
 * Visits the stored blocks below a node depth first, and finds out whether all are here. It goes on
 * after a missing block, and enters each directory once, also over several calls. Not thread-safe.
 */
final class Walk {
  /** Most blocks that one call visits. A hostile tree can name a few blocks billions of times. */
  private static final int STEPS_MAX = 4_000_000;

  /** A cache of complete nodes that outlives a single walk. */
  interface Memory {
    Memory NONE =
        new Memory() {
          @Override
          public boolean isWhole(Node node) {
            return false;
          }

          @Override
          public void foundWhole(Node node) {}
        };

    boolean isWhole(Node node);

    void foundWhole(Node node);
  }

  private final Blocks blocks;
  private final Predicate<BlobId> isHere;
  private final Memory memory;
  private final NodeSet whole = new NodeSet();
  private final NodeSet incomplete = new NodeSet();
  private int steps;

  /**
   * @param isHere is asked for each block that is visited
   */
  Walk(Blocks blocks, Predicate<BlobId> isHere, Memory memory) {
    this.blocks = blocks;
    this.isHere = isHere;
    this.memory = memory;
  }

  /**
   * Whether all blocks below a node are present and well-formed, and within the limits of {@link
   * Branch}.
   */
  boolean isWhole(Node root) {
    steps = 0;
    return visit(root, Branch.TOP);
  }

  private boolean visit(Node node, Branch above) {
    if (++steps > STEPS_MAX || !isHere.test(node.block())) {
      return false;
    }
    if (node.isLeaf() || whole.contains(node) || memory.isWhole(node)) {
      return true;
    }
    if (incomplete.contains(node)) {
      return false;
    }
    boolean isWhole = areChildrenWhole(node, above);
    (isWhole ? whole : incomplete).add(node);
    if (isWhole) {
      memory.foundWhole(node);
    }
    return isWhole;
  }

  private boolean areChildrenWhole(Node node, Branch above) {
    try {
      List<Node> children = node.children(blocks);
      Branch branch = above.down(children);
      boolean isWhole = true;
      for (Node child : children) {
        isWhole &= visit(child, branch);
      }
      return isWhole;
    } catch (IOException unreadable) {
      return false;
    }
  }
}
