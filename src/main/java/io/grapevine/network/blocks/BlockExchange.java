package io.grapevine.network.blocks;

import io.grapevine.coordination.Spool;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileExchange;
import io.grapevine.job.BlobId;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.job.Digest;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.network.NetworkObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Shares and fetches trees, payloads and results over libp2p. It ends with its host. */
public final class BlockExchange implements FileExchange {
  private static final Logger LOG = LoggerFactory.getLogger(BlockExchange.class);

  /** Time without a block after which a failure of a tree's source is final. */
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** Released trees whose fetched blocks are still served: partners may be a little behind. */
  private static final int RELEASED_MAX = 16;

  /**
   * Answers that one peer sends to this one at a time. Each puts a window of bytes in front of the
   * heartbeats on the connection.
   */
  private static final int ROUNDS_PER_PEER = 3;

  /** Less than the time after which a peer or a client stops waiting for an answer. */
  private static final Duration REPAIR_WAIT = Duration.ofSeconds(5);

  private static final int REPAIRS_MAX = 8;

  private final Swarm host;
  private final BlockStore store;

  // The store keeps each block for an hour. A row of large jobs would fill a small disk with that.
  private final BlockStore payloads;
  private final BlockStore results;
  private final Map<Object, ServedTree.OfContent> contents = new ConcurrentHashMap<>();
  private final Map<BlobId, Thread> repairs = new ConcurrentHashMap<>();

  // All guarded by this.
  private final Map<BlobId, ServedTree> trees = new HashMap<>();
  private final Map<BlobId, ServedTree> released = new BoundedMap<>(RELEASED_MAX);
  private final Map<BlobId, ServedTree> kept = new BoundedMap<>(RELEASED_MAX);
  private final Map<Object, Set<ServedTree>> owned = new HashMap<>();
  private final Map<Object, Semaphore> rounds = new BoundedMap<>(1024);

  /** Serves the protocol from now on. */
  public BlockExchange(Swarm host, BlockStore store, NetworkObserver observer) {
    this.host = host;
    this.store = store;
    this.payloads = store.cache("payloads", Long.MAX_VALUE);
    this.results = store.cache("results", 0);
    host.register(new BlockServer(store, this::find, this::repair, observer).binding());
  }

  @Override
  public BlockStore store() {
    return store;
  }

  @Override
  public void shareTree(Object owner, BlobId tree) {
    own(owner, tree, true);
  }

  @Override
  public long fetch(Object owner, BlobId id, List<PeerId> sources, Listener listener)
      throws IOException, InterruptedException {
    ServedTree tree = own(owner, id, false);
    List<PeerId> others =
        Stream.concat(sources.stream(), store.source(id).stream())
            .filter(it -> !it.equals(host.peerId()))
            .toList();
    List<PeerId> doubted = sources.contains(host.peerId()) || store.isKept(id) ? List.of() : others;
    tree.fetching.lockInterruptibly();
    try {
      return new Download(host, store, tree, doubted, this::rounds, PATIENCE).run(others, listener);
    } finally {
      tree.fetching.unlock();
    }
  }

  @Override
  public void repair(BlobId tree) {
    if (repairs.size() >= REPAIRS_MAX && !repairs.containsKey(tree)) {
      return;
    }
    Thread repair =
        repairs.computeIfAbsent(
            tree,
            _ -> Thread.ofPlatform().daemon().name("blocks-repair").start(() -> restore(tree)));
    try {
      var _ = repair.join(REPAIR_WAIT);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  private void restore(BlobId tree) {
    Object owner = new Object();
    try {
      if (!store.check(tree) && store.source(tree).isPresent()) {
        fetch(owner, tree, List.of(), Listener.NONE);
      }
    } catch (IOException | InterruptedException failed) {
      LOG.warn("The damaged files of {} cannot be fetched again: {}", tree, failed.getMessage());
    } finally {
      release(owner);
      // It waits for computeIfAbsent, which a plain remove may not.
      repairs.compute(tree, (_, _) -> null);
    }
  }

  @Override
  public Bytes shareContent(Object owner, Content content, PeerId reader, Listener listener)
      throws IOException {
    ByteArrayOutputStream index = new ByteArrayOutputStream();
    for (long at = 0; at < content.size(); at += BlobId.BLOCK_SIZE) {
      listener.progressed(at, content.size());
      Bytes block = content.bytes().slice(at, at + BlobId.BLOCK_SIZE);
      index.writeBytes(Content.of(content.mediaType(), block, () -> {}).digest().toBytes());
    }
    byte[] digests = index.toByteArray();
    BlobId id = new BlobId(Digest.of(digests), content.size(), digests.length);
    List<BlobId> blocks = blocks(digests, id.size());
    contents.put(owner, new ServedTree.OfContent(store, id, blocks, content.bytes(), reader));
    return Bytes.wrap(digests);
  }

  /** The blocks of a payload or result, from their digests. */
  private static List<BlobId> blocks(byte[] digests, long size) {
    List<BlobId> blocks = new ArrayList<>();
    for (int at = 0; at < digests.length; at += Digest.SIZE_BYTES) {
      long rest = size - (long) blocks.size() * BlobId.BLOCK_SIZE;
      Digest digest = Digest.ofDigest(Arrays.copyOfRange(digests, at, at + Digest.SIZE_BYTES));
      blocks.add(new BlobId(digest, Math.min(BlobId.BLOCK_SIZE, rest)));
    }
    return blocks;
  }

  @Override
  public Fetched fetchContent(
      Bytes index, long size, PeerId source, boolean isPayload, Listener listener)
      throws IOException, InterruptedException {
    BlockStore cache = isPayload ? payloads : results;
    // A size that no disk takes is refused before its digests are on the heap.
    cache.makeRoom(index.isLarge() ? size : 0);
    BlobId id = new BlobId(Digest.of(index.array()), size, (int) index.size());
    List<BlobId> blocks = blocks(index.array(), size);
    Bytes stored = cache.bytes(blocks, () -> {});
    ServedTree wanted = new ServedTree.OfContent(cache, id, blocks, stored, source);
    Runnable pin = () -> blocks.forEach(block -> cache.has(block, source));
    cache.pinBlocks(pin);
    // One turn lasts for the whole content, since a stream that waits would time out.
    Semaphore turns = rounds(List.of(source));
    try {
      while (!turns.tryAcquire(250, TimeUnit.MILLISECONDS)) {
        listener.progressed(0, size);
      }
      try {
        long present = 0;
        for (BlobId block :
            blocks.stream().distinct().filter(it -> cache.has(it, source)).toList()) {
          // A block that a power failure has damaged would spoil each job with this content.
          present += cache.isIntact(block) ? block.size() : 0;
          listener.progressed(present, size);
          Spool.takeTurn();
        }
        cache.makeRoom(2 * size - present);
        new Download(host, cache, wanted, List.of(source), _ -> new Semaphore(1), Duration.ZERO)
            .run(List.of(source), listener);
      } finally {
        turns.release();
      }
    } catch (IOException | InterruptedException | RuntimeException failed) {
      cache.unpinBlocks(pin);
      cache.keepForBreak(blocks, source);
      throw failed;
    }
    return new Fetched(stored, () -> cache.unpinBlocks(pin));
  }

  @Override
  public synchronized void release(Object owner) {
    contents.remove(owner);
    for (ServedTree tree : Objects.requireNonNullElse(owned.remove(owner), Set.<ServedTree>of())) {
      if (tree.removeOwner(owner)) {
        trees.remove(tree.id());
        store.unpin(tree);
        if (!tree.received().isEmpty()) {
          released.put(tree.id(), tree);
        }
      }
    }
  }

  private synchronized ServedTree own(Object owner, BlobId id, boolean shares) {
    ServedTree tree =
        trees.computeIfAbsent(
            id, _ -> Objects.requireNonNullElse(released.remove(id), new ServedTree(store, id)));
    tree.addOwner(owner, shares);
    owned.computeIfAbsent(owner, _ -> new HashSet<>()).add(tree);
    store.pin(tree, id);
    return tree;
  }

  private Optional<ServedTree> find(BlobId id, PeerId asker) {
    for (ServedTree.OfContent content : contents.values()) {
      if (content.id().equals(id) && content.peer.equals(asker)) {
        return Optional.of(content);
      }
    }
    return store.mayRead(id, asker.toString()) ? Optional.of(kept(id)) : find(id);
  }

  private synchronized ServedTree kept(BlobId id) {
    ServedTree tree = kept.computeIfAbsent(id, _ -> new ServedTree(store, id));
    tree.addOwner(this, true);
    return tree;
  }

  private synchronized Optional<ServedTree> find(BlobId id) {
    return Optional.ofNullable(trees.getOrDefault(id, released.get(id)));
  }

  private synchronized Semaphore rounds(Object peer) {
    return rounds.computeIfAbsent(peer, _ -> new Semaphore(ROUNDS_PER_PEER, true));
  }
}
