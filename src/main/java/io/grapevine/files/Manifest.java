package io.grapevine.files;

import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The different blocks of a tree, each with its size, in an order on which all peers agree: its
 * {@link Node}s, breadth first. So a peer that lacks blocks knows a beginning of the list.
 */
public final class Manifest {
  /** Most blocks of a tree. */
  public static final int BLOCKS_MAX = 1 << 18;

  /** Of a tree of which nothing is known. */
  public static final Manifest EMPTY = new Manifest(Set.of(), false);

  private static final int ENTRY_SIZE = Digest.SIZE_BYTES + Integer.BYTES;

  /** Packed, since a manifest stays on the heap while its tree is shared. */
  private final ByteBuffer entries;

  private final boolean isWhole;

  /** The blocks in the order of the set. */
  public Manifest(Set<BlobId> blocks, boolean isWhole) {
    this.entries = ByteBuffer.allocate(blocks.size() * ENTRY_SIZE);
    blocks.forEach(block -> entries.put(block.digest().toBytes()).putInt((int) block.size()));
    this.isWhole = isWhole;
  }

  /**
   * The list as far as the blocks that are here name it.
   *
   * @throws IOException if the tree is malformed or has too many blocks
   */
  public static Manifest of(Blocks blocks, BlobId tree) throws IOException {
    return of(blocks, Node.tree(tree));
  }

  static Manifest of(Blocks blocks, Node root) throws IOException {
    List<Node> nodes = new ArrayList<>(List.of(root));
    Set<Node> seen = new HashSet<>(nodes);
    Set<BlobId> found = new LinkedHashSet<>(List.of(root.block()));
    try {
      for (int i = 0; i < nodes.size(); i++) {
        for (Node child : nodes.get(i).children(blocks)) {
          if (seen.add(child)) {
            nodes.add(child);
            found.add(child.block());
          }
        }
        if (nodes.size() > BLOCKS_MAX) {
          throw new IOException(
              "The files have more than %d blocks. Pack small files into an archive."
                  .formatted(BLOCKS_MAX));
        }
      }
      return new Manifest(found, true);
    } catch (NoSuchFileException missing) {
      return new Manifest(found, false);
    }
  }

  /** Like {@link #of}, but a malformed tree has no blocks. */
  static Manifest known(Blocks blocks, BlobId tree) {
    try {
      return of(blocks, tree);
    } catch (IOException malformed) {
      return EMPTY;
    }
  }

  /** Whether the list is complete. If not, one of its blocks was missing. */
  public boolean isWhole() {
    return isWhole;
  }

  public int count() {
    return entries.capacity() / ENTRY_SIZE;
  }

  /** The block with this number, from 0. */
  public BlobId block(int number) {
    byte[] digest = new byte[Digest.SIZE_BYTES];
    entries.get(number * ENTRY_SIZE, digest);
    return new BlobId(Digest.ofDigest(digest), size(number));
  }

  /** The size of the block with this number, in bytes. */
  public int size(int number) {
    return entries.getInt(number * ENTRY_SIZE + Digest.SIZE_BYTES);
  }

  public Stream<BlobId> blocks() {
    return IntStream.range(0, count()).mapToObj(this::block);
  }
}
