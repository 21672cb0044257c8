package io.grapevine.files;

import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import org.jspecify.annotations.Nullable;

/**
 * The blocks of a store that count as present for one party, and which subtrees of them are whole.
 * It answers from memory. Safe for use by many threads.
 *
 * <p>The author of a tree can name any digest in it. If a worker reused every block that it has, a
 * borrower could name the file of another borrower, and its command would read that file. So for
 * another peer a block counts only if this peer has received it from that peer or sent it there.
 * Counting sent blocks lets a result reuse the blocks of the input, and the next input those of the
 * result.
 */
public final class Inventory {
  /** The size limit of the cache of complete nodes. Clearing it only costs another walk. */
  private static final int WHOLE_MAX = 100_000;

  private final Packs packs;
  private final Leases leases;

  /** Null for this peer itself, for which all blocks count. */
  private final @Nullable KnownBlocks known;

  // Guarded by this.
  private final NodeSet whole = new NodeSet();
  private long epoch;

  Inventory(Packs packs, Leases leases, @Nullable KnownBlocks known) {
    this.packs = packs;
    this.leases = leases;
    this.known = known;
  }

  /** Whether a block is stored and counts as present for this party. The block is not read. */
  public boolean has(BlobId block) {
    return (known == null || known.contains(block.digest())) && packs.has(block);
  }

  /** Records that the party has sent a stored block, or was sent it. */
  public void add(Digest digest) {
    if (known != null) {
      known.add(digest);
    }
  }

  /** Persists the added blocks. If that fails, some blocks are merely transferred again. */
  public void flush() {
    if (known != null) {
      known.flush();
    }
  }

  /**
   * Whether a node and all below it are here. It reads only the directories that it has not found
   * whole before, and keeps all these blocks for an hour.
   */
  public boolean isWhole(Node root) {
    if (root.isLeaf()) {
      return has(root.block());
    }
    packs.refresh();
    if (!has(root.block())) {
      return false;
    }
    leases.renew(root);
    long start = packs.index.epoch();
    Walk.Memory memory =
        new Walk.Memory() {
          @Override
          public boolean isWhole(Node node) {
            return wasFoundWhole(node);
          }

          @Override
          public void foundWhole(Node node) {
            remember(node, start);
          }
        };
    return new Walk(digest -> packs.open(digest).readAllBytes(), this::has, memory).isWhole(root);
  }

  /** Whether {@link #isWhole} has found this node complete, and no block has been lost since. */
  public synchronized boolean wasFoundWhole(Node node) {
    return epoch == packs.index.epoch() && whole.contains(node);
  }

  private synchronized void remember(Node node, long walkEpoch) {
    if (walkEpoch > epoch || whole.size() >= WHOLE_MAX) {
      whole.clear();
      epoch = Math.max(epoch, walkEpoch);
    }
    if (walkEpoch == epoch) {
      whole.add(node);
    }
  }

  /** The number of entries that this inventory holds on the heap. */
  synchronized int size() {
    return whole.size() + (known == null ? 0 : known.size());
  }
}
