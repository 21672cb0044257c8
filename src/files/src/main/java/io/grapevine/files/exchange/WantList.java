package io.grapevine.files.exchange;

import io.grapevine.files.BlockStore;
import io.grapevine.files.Branch;
import io.grapevine.files.Inventory;
import io.grapevine.files.Node;
import io.grapevine.files.NodeSet;
import io.grapevine.job.data.BlobId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The blocks that a download knows to be missing: the frontier of a top-down walk, which grows when
 * a directory or an index arrives. Safe for use by many threads; its monitor is notified of each
 * change that a waiting thread may care about, and is never held while the disk is read.
 */
final class WantList {
  /**
   * No more directories or indexes are requested while this many leaves wait, to bound the
   * frontier.
   */
  private static final int LEAVES_ENOUGH = 16_384;

  private static final int INNER_PER_BATCH = 32;

  /** Limits the path elements in a request, so that it fits in one frame. */
  private static final int PATH_NUMBERS_MAX = 8192;

  /** This limit and the next guard against malicious trees. No valid tree reaches them. */
  private static final int WANTED_MAX = 300_000;

  private static final int STEPS_MAX = 4_000_000;

  private final BlockStore store;
  private final Inventory inventory;
  private final boolean checks;
  private final AtomicInteger steps = new AtomicInteger();

  // All guarded by this.
  private final SequencedMap<BlobId, Want> wanted = new LinkedHashMap<>();
  private final NodeSet visited = new NodeSet();
  private final Deque<Want> inner = new ArrayDeque<>();
  private final Deque<Want> leaves = new ArrayDeque<>();

  /** Blocks to retry, which the source must send itself instead of referring them to a partner. */
  private final Deque<Want> direct = new ArrayDeque<>();

  private int arriving;
  private long totalBytes;
  private long missingBytes;
  private long missingBlockBytes;

  /**
   * @param checks whether to verify local blocks, so that damaged ones are fetched again
   */
  WantList(BlockStore store, Inventory inventory, boolean checks) {
    this.store = store;
    this.inventory = inventory;
    this.checks = checks;
  }

  /** Walks down from the root of a tree, or of a content. Call it once. */
  void begin(List<Node> top) throws IOException {
    addTotal(top);
    for (int number = 0; number < top.size(); number++) {
      visit(new Want(top.get(number), null, number, Branch.TOP));
    }
  }

  private void visit(Want want) throws IOException {
    if (steps.incrementAndGet() > STEPS_MAX) {
      throw tooMany();
    }
    Node node = want.node;
    if (!node.isLeaf() && !isFirstVisit(node)) {
      return;
    }
    if (!inventory.has(want.block()) || (checks && !store.isIntact(want.block()))) {
      add(want);
    } else if (!node.isLeaf()
        && (checks || want.parent == null || !inventory.wasFoundWhole(node))) {
      List<Node> children;
      try {
        children = node.children(store);
      } catch (NoSuchFileException damaged) {
        add(want);
        return;
      }
      visitChildren(want, children);
    }
  }

  private void visitChildren(Want parent, List<Node> children) throws IOException {
    if (parent.node.kind() == Node.Kind.TREE) {
      addTotal(children);
    }
    Branch branch = parent.branch.down(children);
    for (int number = 0; number < children.size(); number++) {
      visit(new Want(children.get(number), parent, number, branch));
    }
  }

  private synchronized void addTotal(List<Node> nodes) {
    totalBytes += nodes.stream().mapToLong(Node::size).sum();
  }

  private synchronized boolean isFirstVisit(Node node) {
    boolean isFirst = !visited.contains(node);
    visited.add(node);
    return isFirst;
  }

  private synchronized void add(Want want) throws IOException {
    Want first = wanted.putIfAbsent(want.block(), want);
    if (first == null) {
      missingBytes += want.node.size();
      missingBlockBytes += want.block().size();
      (want.node.isLeaf() ? leaves : inner).add(want);
    } else if (!want.node.isLeaf()) {
      if (first.twin != null && first.twin.twin != null) {
        throw new IOException("The tree is malformed: it names a block in too many roles.");
      }
      want.twin = first.twin;
      first.twin = want;
    }
    if (wanted.size() > WANTED_MAX) {
      throw tooMany();
    }
  }

  private static IOException tooMany() {
    return new IOException("The files have too many blocks. Pack small files into an archive.");
  }

  synchronized boolean contains(BlobId block) {
    return wanted.containsKey(block);
  }

  /** Takes a stored block off the list, and adds what is missing below it. */
  void arrived(BlobId block) throws IOException {
    inventory.add(block.digest());
    Want first = remove(block);
    if (first == null) {
      return;
    }
    for (Want want = first; want != null; want = want.twin) {
      if (!want.node.isLeaf()) {
        visitChildren(want, want.node.children(store));
      }
    }
    // This is deliberately not in a finally block: after an exception the list must never look
    // empty, or the download would seem complete.
    synchronized (this) {
      arriving--;
      if (!first.node.isLeaf() || first.twin != null || isEmpty()) {
        notifyAll();
      }
    }
  }

  private synchronized @Nullable Want remove(BlobId block) {
    Want want = wanted.remove(block);
    if (want != null) {
      arriving++;
      want.hasArrived = true;
      missingBytes -= want.node.size();
      missingBlockBytes -= block.size();
    }
    return want;
  }

  synchronized boolean isEmpty() {
    return wanted.isEmpty() && arriving == 0;
  }

  /** The bytes of all files; 0 until the root of a tree is here. */
  synchronized long totalBytes() {
    return Math.max(0, totalBytes);
  }

  /** The bytes of the files that are not below a missing block. */
  synchronized long presentBytes() {
    return Math.clamp(totalBytes - missingBytes, 0, totalBytes());
  }

  /** The bytes that the blocks on the list will take on the disk. */
  synchronized long missingBlockBytes() {
    return missingBlockBytes;
  }

  /** The blocks of one request. */
  static final class Batch {
    final List<Want> wants = new ArrayList<>();

    /** Whether the asked peer must send the blocks itself, without referrals. */
    final boolean isDirect;

    long bytes;
    private int pathNumbers;

    private Batch(boolean isDirect) {
      this.isDirect = isDirect;
    }

    private void fill(Deque<Want> queue, int countMax, long bytesMax) {
      while (!queue.isEmpty()
          && wants.size() < countMax
          && bytes < bytesMax
          && pathNumbers < PATH_NUMBERS_MAX) {
        Want want = queue.remove();
        if (!want.hasArrived && !want.isAtSource) {
          boolean isSibling = !wants.isEmpty() && wants.getLast().isSiblingOf(want);
          pathNumbers += isSibling ? 0 : want.branch.depth();
          bytes += want.block().size();
          wants.add(want);
        }
      }
    }
  }

  /**
   * Takes the next blocks to ask a source for; null if there are none.
   *
   * @param overtakes whether to also take blocks assigned to partners when no others wait (endgame)
   */
  synchronized @Nullable Batch takeForSource(long bytesMax, boolean overtakes) {
    Batch batch = new Batch(false);
    batch.fill(inner, leaves.size() < LEAVES_ENOUGH ? INNER_PER_BATCH : 0, bytesMax);
    batch.fill(leaves, BlockServer.WANTED_MAX, bytesMax);
    if (batch.wants.isEmpty()) {
      batch = new Batch(true);
      batch.fill(direct, BlockServer.WANTED_MAX, bytesMax);
    }
    if (batch.wants.isEmpty() && overtakes) {
      batch.fill(
          new ArrayDeque<>(wanted.sequencedValues().reversed()), BlockServer.WANTED_MAX, bytesMax);
    }
    batch.wants.forEach(want -> want.isAtSource = true);
    return batch.wants.isEmpty() ? null : batch;
  }

  /** Takes the next blocks from the queue of a partner; null if there are none. */
  synchronized @Nullable Batch takeFrom(Deque<Want> queue, long bytesMax) {
    Batch batch = new Batch(true);
    batch.fill(queue, BlockServer.WANTED_MAX, bytesMax);
    return batch.wants.isEmpty() ? null : batch;
  }

  /** Moves a block that a source has referred to a partner into that partner's queue. */
  synchronized void refer(Want want, Deque<Want> queue) {
    want.isAtSource = false;
    queue.add(want);
    notifyAll();
  }

  /** Queues undelivered blocks to be requested from a source again, this time without referrals. */
  synchronized void retry(Iterable<Want> wants) {
    for (Want want : wants) {
      want.isAtSource = false;
      direct.add(want);
    }
    notifyAll();
  }
}
