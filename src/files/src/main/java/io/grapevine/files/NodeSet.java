package io.grapevine.files;

import io.grapevine.files.DigestTable.DigestKey;

/**
 * A compact, lossy set of nodes. It keeps one node per block, so adding the same block in another
 * role replaces the earlier node. Not thread-safe.
 */
public final class NodeSet {
  private final DigestTable table = new DigestTable(1);

  public boolean contains(Node node) {
    int slot = table.find(DigestKey.of(node.block().digest()));
    return slot >= 0 && table.get(slot, 0) == role(node);
  }

  public void add(Node node) {
    table.set(table.add(DigestKey.of(node.block().digest())), 0, role(node));
  }

  int size() {
    return table.size();
  }

  void clear() {
    table.clear();
  }

  private static long role(Node node) {
    int kind =
        switch (node.kind()) {
          case TREE -> 0;
          case FOLDER -> 1;
          case INDEX -> 2;
          case DATA -> 3;
        };
    return 4 * node.size() + kind;
  }
}
