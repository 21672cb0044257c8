package io.grapevine.files;

import java.io.IOException;
import java.util.List;

/**
 * The size of the path from the root of a tree down to a node. Its limits bound the stack and heap
 * that walking an untrusted tree can use.
 *
 * @param depth the number of nodes on the path
 * @param width the total number of their children
 */
public record Branch(int depth, int width) {
  /** The empty path, above the root. */
  public static final Branch TOP = new Branch(0, 0);

  /**
   * The depth limit allows a level of pages for each directory, plus a few levels of indexes for a
   * file.
   */
  public static final int DEPTH_MAX = 2 * Tree.DEPTH_MAX + 16;

  private static final int WIDTH_MAX = 65_536;

  /**
   * Extends the path by a node with these children.
   *
   * @throws IOException if the path exceeds a limit
   */
  public Branch down(List<Node> children) throws IOException {
    if (depth >= DEPTH_MAX || width + children.size() > WIDTH_MAX) {
      throw Tree.malformed("it is nested too deeply");
    }
    return new Branch(depth + 1, width + children.size());
  }
}
