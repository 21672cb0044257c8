package io.grapevine.network.blocks;

import io.grapevine.files.BlockStore;
import io.grapevine.files.FileExchange;
import io.grapevine.job.BlobId;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.network.NetworkObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;

/** Shares and fetches trees over libp2p. It ends with its host. */
public final class BlockExchange implements FileExchange {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** Released trees whose fetched blocks are still served: partners may be a little behind. */
  private static final int RELEASED_MAX = 16;

  /**
   * Answers that one peer sends to this one at a time. Each puts a window of bytes in front of the
   * heartbeats on the connection.
   */
  private static final int ROUNDS_PER_PEER = 3;

  private final Swarm host;
  private final BlockStore store;
  private final Duration patience;

  // All guarded by this.
  private final Map<BlobId, ServedTree> trees = new HashMap<>();
  private final Map<BlobId, ServedTree> released = new BoundedMap<>(RELEASED_MAX);
  private final Map<BlobId, ServedTree> kept = new BoundedMap<>(RELEASED_MAX);
  private final Map<Object, Set<ServedTree>> owned = new HashMap<>();
  private final Map<PeerId, Semaphore> rounds = new BoundedMap<>(1024);

  /** Serves the protocol from now on. */
  public BlockExchange(Swarm host, BlockStore store, NetworkObserver observer) {
    this(host, store, observer, PATIENCE);
  }

  /**
   * @param patience time without a block after which a failure of a source is final
   */
  BlockExchange(Swarm host, BlockStore store, NetworkObserver observer, Duration patience) {
    this.host = host;
    this.store = store;
    this.patience = patience;
    host.register(new BlockServer(store, this::find, observer).binding());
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
    List<PeerId> others = sources.stream().filter(it -> !it.equals(host.peerId())).toList();
    List<PeerId> doubted = sources.contains(host.peerId()) || store.isKept(id) ? List.of() : others;
    tree.fetching.lockInterruptibly();
    try {
      return new Download(host, store, tree, doubted, this::rounds, patience).run(others, listener);
    } finally {
      tree.fetching.unlock();
    }
  }

  @Override
  public synchronized void release(Object owner) {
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
    return store.isKeptFor(id, asker.toString()) ? Optional.of(kept(id)) : find(id);
  }

  private synchronized ServedTree kept(BlobId id) {
    ServedTree tree = kept.computeIfAbsent(id, _ -> new ServedTree(store, id));
    tree.addOwner(this, true);
    return tree;
  }

  private synchronized Optional<ServedTree> find(BlobId id) {
    return Optional.ofNullable(trees.getOrDefault(id, released.get(id)));
  }

  private synchronized Semaphore rounds(PeerId peer) {
    return rounds.computeIfAbsent(peer, _ -> new Semaphore(ROUNDS_PER_PEER, true));
  }
}
