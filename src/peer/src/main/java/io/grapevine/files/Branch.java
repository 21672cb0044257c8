package io.grapevine.files;

import java.io.IOException;
import java.util.List;

/**
 * The way from the root of a tree down to a node. Its limits bound the stack and the heap of a
 * descent into a tree that has not been validated.
 *
 * @param depth the nodes on the way
 * @param width their children together
 */
public record Branch(int depth, int width) {
  /** Above the root. */
  public static final Branch TOP = new Branch(0, 0);

  /** Each directory may have a level of pages, and a file has a few levels of indexes. */
  public static final int DEPTH_MAX = 2 * Tree.DEPTH_MAX + 16;

  private static final int WIDTH_MAX = 65_536;

  /**
   * The way to the children of the next node.
   *
   * @throws IOException if it passes a limit
   */
  public Branch down(List<Node> children) throws IOException {
    if (depth >= DEPTH_MAX || width + children.size() > WIDTH_MAX) {
      throw Tree.malformed("it is nested too deeply");
    }
    return new Branch(depth + 1, width + children.size());
  }
}
