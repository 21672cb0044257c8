package io.grapevine.files;

import io.grapevine.job.data.BlobId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A block in its role within a tree or a blob. Each block names the blocks below it, so a walk
 * needs no other state, and can skip all that lies below a node that is known to be whole.
 *
 * <p>The same bytes can be a file in one place and a directory in another. What is known of a node
 * therefore holds only for the same kind and block.
 *
 * <p>Reading a node's children validates only its own block. A walk must itself visit each node
 * only once, and limit their number, since a few blocks can name each other billions of times. Only
 * {@link Tree#read} checks the rules that span blocks.
 *
 * @param block the id of the node's own block, never that of an indexed blob
 * @param size the bytes of the files below it, holes and repetitions included; 0 for a {@link
 *     Kind#TREE}, whose size is the sum over its children
 */
public record Node(Kind kind, BlobId block, long size) {
  private static final String TREE_PREFIX = "tree:";
  private static final String FOLDER_PREFIX = "folder:";

  /** What a block contains. */
  public enum Kind {
    /** The salt and the top directory of a tree. */
    TREE,
    /** A directory, or a page of a large one. */
    FOLDER,
    /** The parts of a large blob. */
    INDEX,
    /** Bytes of a blob. */
    DATA
  }

  /** The root of the tree with this id. */
  public static Node tree(BlobId id) {
    return new Node(Kind.TREE, id.block(), 0);
  }

  /** The root of the blob with this id. */
  public static Node blob(BlobId id) {
    return new Node(id.hasIndex() ? Kind.INDEX : Kind.DATA, id.block(), id.size());
  }

  /** Parses the output of {@link #toString}; empty if it is malformed. A folder gets the size 0. */
  public static Optional<Node> ofText(String text) {
    int colon = text.indexOf(':') + 1;
    Optional<BlobId> id = BlobId.ofText(text.substring(colon));
    return switch (text.substring(0, colon)) {
      case "" -> id.map(Node::blob);
      case TREE_PREFIX -> id.map(Node::tree);
      case FOLDER_PREFIX -> id.map(it -> new Node(Kind.FOLDER, it.block(), 0));
      default -> Optional.empty();
    };
  }

  /** Whether it is a file or a part of one. */
  public boolean isBlob() {
    return kind == Kind.INDEX || kind == Kind.DATA;
  }

  /** The inverse of {@link #blob}. */
  public BlobId blobId() {
    return kind == Kind.INDEX ? new BlobId(block.digest(), size, (int) block.size()) : block;
  }

  /** Whether it has no children, whatever its bytes are. */
  public boolean isLeaf() {
    return kind == Kind.DATA;
  }

  /**
   * Reads the block, unless it is a leaf, and returns its children.
   *
   * @throws java.nio.file.NoSuchFileException if the block is missing
   * @throws IOException if it is malformed
   */
  public List<Node> children(Blocks blocks) throws IOException {
    return isLeaf() ? List.of() : children(Blobs.readBlock(blocks, block));
  }

  /**
   * The nodes that the bytes of this block name, in their order and with repetitions.
   *
   * @throws IOException if the bytes are malformed
   */
  public List<Node> children(byte[] bytes) throws IOException {
    return switch (kind) {
      case TREE -> Directory.references(Tree.withoutHeader(bytes));
      case FOLDER -> Directory.references(bytes);
      case INDEX -> parts(bytes);
      case DATA -> List.of();
    };
  }

  private List<Node> parts(byte[] index) throws IOException {
    List<Node> parts = new ArrayList<>();
    for (Blobs.Extent part : Blobs.parts(index, 0, size)) {
      if (part.block() != null) {
        parts.add(blob(part.block()));
      }
    }
    return parts;
  }

  /** Nodes are equal if they have the same kind and block. */
  @Override
  public boolean equals(Object other) {
    return other instanceof Node node && kind == node.kind && block.equals(node.block);
  }

  /** The id of a blob; or "tree:" or "folder:", and the id of the block. */
  @Override
  public String toString() {
    return switch (kind) {
      case TREE -> TREE_PREFIX + block;
      case FOLDER -> FOLDER_PREFIX + block;
      case INDEX, DATA -> blobId().toString();
    };
  }

  @Override
  public int hashCode() {
    return block.hashCode();
  }
}
