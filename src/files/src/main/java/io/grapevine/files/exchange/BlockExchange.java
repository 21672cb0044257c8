package io.grapevine.files.exchange;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.JobFiles.Fetched;
import io.grapevine.coordination.JobFiles.Listener;
import io.grapevine.coordination.machine.Spool;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileExchange;
import io.grapevine.files.Inventory;
import io.grapevine.files.Node;
import io.grapevine.job.Content;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.Sockets;
import io.grapevine.limits.BoundedMap;
import io.grapevine.network.NetworkObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Shares and fetches trees, payloads and results over libp2p. It ends with its host. */
public final class BlockExchange implements FileExchange {
  private static final Logger LOG = LoggerFactory.getLogger(BlockExchange.class);

  /** How long a failing source is retried after the last block has arrived. */
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /**
   * The maximum number of tickets that this peer remembers. A peer whose ticket was evicted fetches
   * from elsewhere.
   */
  private static final int TICKETS_MAX = 4096;

  /**
   * The maximum number of concurrent downloads from one peer. Each can queue a full flow-control
   * window ahead of the heartbeats on the same connection.
   */
  private static final int TURNS_PER_PEER = 3;

  /**
   * How long a request waits for a repair. It is shorter than the timeouts of peers and clients.
   */
  private static final Duration REPAIR_WAIT = Duration.ofSeconds(5);

  private static final int REPAIRS_MAX = 8;

  private final Swarm host;
  private final BlockStore store;

  // Payloads and results have caches of their own. The main store keeps each block for an hour, so
  // a series of large jobs would fill a small disk.
  private final BlockStore payloads;
  private final BlockStore results;
  private final Map<Object, AllowedBlocks.OfContent> contents = new ConcurrentHashMap<>();

  /** Chunking a content takes 6 MiB of heap, so only two contents are chunked at a time. */
  private final Semaphore cutters = new Semaphore(2, true);

  private final Map<BlobId, Thread> repairs = new ConcurrentHashMap<>();

  /** The running fetches, each with a latch that opens when it ends. */
  private final Map<Fetch, CountDownLatch> fetches = new ConcurrentHashMap<>();

  // All guarded by this.
  private final Map<Object, Owner> owners = new HashMap<>();
  private final Map<BlobId, SharedTree> shared = new HashMap<>();
  private final Map<Ticket, PeerId> sourceByTicket = new BoundedMap<>(TICKETS_MAX);
  private final Map<Object, Semaphore> turns = new BoundedMap<>(1024);

  /** The trees that an owner shares, and the peers that may read them. */
  private static final class Owner {
    final Set<BlobId> trees = new HashSet<>();
    final Set<PeerId> readers = new HashSet<>();
  }

  private record SharedTree(Set<Owner> owners, Referrals referrals) {}

  private record Ticket(BlobId tree, ByteString secret) {}

  /**
   * Identifies a fetch, so that equal fetches run one after the other.
   *
   * @param doubted the untrusted sources. A local block counts as present only if it is in their
   *     inventory. If the set is empty, all local blocks count
   */
  private record Fetch(BlobId tree, Set<PeerId> doubted) {}

  /** Registers the block protocol with the host. */
  public BlockExchange(Swarm host, BlockStore store, NetworkObserver observer) {
    this.host = host;
    this.store = store;
    this.payloads = store.cache("payloads", Long.MAX_VALUE);
    this.results = store.cache("results", 0);
    host.register(new BlockServer(this::find, observer).binding());
  }

  @Override
  public BlockStore store() {
    return store;
  }

  @Override
  public synchronized void shareTree(Object owner, BlobId tree) {
    store.pin(owner, tree);
    Owner sharing = owners.computeIfAbsent(owner, _ -> new Owner());
    sharing.trees.add(tree);
    shared
        .computeIfAbsent(tree, _ -> new SharedTree(new HashSet<>(), new Referrals()))
        .owners()
        .add(sharing);
  }

  @Override
  public synchronized void allow(Object owner, PeerId reader) {
    Owner sharing = owners.get(owner);
    if (sharing != null) {
      sharing.readers.add(reader);
    }
  }

  @Override
  public void acceptTicket(BlobId tree, PeerId source, Digest ticket) {
    accept(new Ticket(tree, ByteString.copyFrom(ticket.toBytes())), source);
  }

  private synchronized void accept(Ticket ticket, PeerId source) {
    sourceByTicket.put(ticket, source);
  }

  @Override
  public long fetch(Object owner, BlobId tree, List<PeerId> sources, Listener listener)
      throws IOException, InterruptedException {
    return fetch(owner, tree, withoutTickets(sources), false, listener);
  }

  @Override
  public void fetchChecked(Object owner, BlobId tree, List<PeerId> sources, Listener listener)
      throws IOException, InterruptedException {
    fetch(owner, tree, withoutTickets(sources), true, listener);
  }

  @Override
  public void fetchWithTickets(Object owner, BlobId tree, Map<PeerId, Digest> tickets)
      throws IOException, InterruptedException {
    Map<PeerId, ByteString> sources = withoutTickets(List.of());
    tickets.forEach((peer, ticket) -> sources.put(peer, ByteString.copyFrom(ticket.toBytes())));
    sources.put(host.peerId(), ByteString.EMPTY);
    fetch(owner, tree, sources, true, Listener.NONE);
  }

  private static Map<PeerId, ByteString> withoutTickets(List<PeerId> peers) {
    Map<PeerId, ByteString> sources = new LinkedHashMap<>();
    peers.forEach(peer -> sources.put(peer, ByteString.EMPTY));
    return sources;
  }

  private long fetch(
      Object owner, BlobId tree, Map<PeerId, ByteString> sources, boolean checks, Listener listener)
      throws IOException, InterruptedException {
    store.pin(owner, tree);
    boolean isTrusted = sources.isEmpty() || sources.containsKey(host.peerId());
    if (isTrusted) {
      store.source(tree).ifPresent(source -> sources.putIfAbsent(source, ByteString.EMPTY));
      sources.remove(host.peerId());
    }
    Fetch fetch = new Fetch(tree, isTrusted ? Set.of() : Set.copyOf(sources.keySet()));
    CountDownLatch ended = new CountDownLatch(1);
    for (CountDownLatch other; (other = fetches.putIfAbsent(fetch, ended)) != null; ) {
      other.await();
    }
    try {
      return download(fetch, sources, checks, listener);
    } finally {
      fetches.remove(fetch);
      ended.countDown();
    }
  }

  private long download(
      Fetch fetch, Map<PeerId, ByteString> sources, boolean checks, Listener listener)
      throws IOException, InterruptedException {
    Node root = Node.tree(fetch.tree());
    Inventory inventory =
        fetch.doubted().isEmpty() ? store.inventory() : store.inventory(fetch.doubted());
    PeerId first = sources.keySet().stream().findFirst().orElse(host.peerId());
    // Accept tickets only if there is a single source. With two, one could use its own ticket to
    // read what the other has sent.
    Consumer<ByteString> onTicket =
        fetch.doubted().size() == 1 ? it -> accept(new Ticket(fetch.tree(), it), first) : null;
    BlockStore charged = store.chargedTo(first.toString());
    WantList wants = new WantList(store, inventory, checks);
    // isWhole() also renews the lease before the want list relies on it, and detects a deleted
    // store.
    if (inventory.isWhole(root) && !checks) {
      wants.begin(List.of(root));
    } else {
      DiskWork.runWithProgress(listener, 0, () -> wants.begin(List.of(root)));
    }
    long bytes;
    try {
      var context = new Download.Context(host, charged, this::turns, PATIENCE, onTicket);
      bytes = new Download(context, fetch.tree(), wants).run(sources, listener);
    } finally {
      inventory.flush();
    }
    DiskWork.runWithProgress(
        listener,
        wants.totalBytes(),
        () -> {
          store.sync();
          if (!inventory.isWhole(root)) {
            store.sync(List.of(fetch.tree())); // Throws if the disk is at fault.
            throw new IOException("Blocks were lost during the transfer. Try again.");
          }
        });
    return bytes;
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
      // Unlike remove(), compute() always waits for the computeIfAbsent() that started this thread.
      repairs.compute(tree, (_, _) -> null);
    }
  }

  @Override
  public Bytes shareContent(Object owner, Content content, PeerId reader, Listener listener)
      throws IOException {
    try {
      await(cutters, content.size(), listener);
    } catch (InterruptedException interrupted) {
      throw Sockets.interrupted(interrupted);
    }
    try {
      AllowedBlocks.OfContent served =
          new AllowedBlocks.OfContent(content.bytes(), reader, listener);
      contents.put(owner, served);
      return Bytes.wrap(Blobs.encode(served.id));
    } finally {
      cutters.release();
    }
  }

  /**
   * Acquires a permit, and reports progress while it waits, so that the attempt keeps its lease.
   */
  private static void await(Semaphore permits, long size, Listener listener)
      throws IOException, InterruptedException {
    while (!permits.tryAcquire(250, TimeUnit.MILLISECONDS)) {
      listener.progressed(0, size);
    }
  }

  @Override
  public Fetched fetchContent(
      Bytes reference, long size, PeerId source, boolean isPayload, Listener listener)
      throws IOException, InterruptedException {
    BlockStore cache = (isPayload ? payloads : results).chargedTo(source.toString());
    BlobId id = Blobs.decode(reference.array(), size);
    Inventory inventory = cache.inventory(List.of(source));
    Runnable pin = () -> storedBlocks(cache, inventory, id);
    cache.pinBlocks(pin);
    // Hold one permit for the whole content, because an open stream would time out while it waits.
    Semaphore turn = turns(List.of(source));
    try {
      await(turn, size, listener);
      try {
        long present = 0;
        for (BlobId block : storedBlocks(cache, inventory, id)) {
          // Verify cached blocks, because a corrupt one would break every job with this content.
          present += cache.isIntact(block) ? block.size() : 0;
          listener.progressed(Math.min(present, size), size);
          Spool.takeTurn();
        }
        cache.makeRoom(2 * size - Math.min(present, size));
        WantList wants = new WantList(cache, inventory, false);
        wants.begin(List.of(Node.blob(id)));
        var context = new Download.Context(host, cache, _ -> new Semaphore(1), Duration.ZERO, null);
        new Download(context, id, wants).run(withoutTickets(List.of(source)), listener);
      } finally {
        turn.release();
        inventory.flush();
      }
    } catch (IOException | InterruptedException | RuntimeException failed) {
      cache.unpinBlocks(pin);
      cache.keepForBreak(storedBlocks(cache, inventory, id), source);
      throw failed;
    }
    return new Fetched(cache.bytes(id, () -> {}), () -> cache.unpinBlocks(pin));
  }

  /**
   * Lists the cached blocks of a blob that are reachable through cached indexes, and marks them as
   * recently used.
   */
  private static List<BlobId> storedBlocks(BlockStore cache, Inventory inventory, BlobId id) {
    Set<Node> found = new LinkedHashSet<>();
    Deque<Node> open = new ArrayDeque<>(List.of(Node.blob(id)));
    for (Node node; (node = open.poll()) != null; ) {
      try {
        if (inventory.has(node.block()) && found.add(node)) {
          node.children(cache).forEach(open::push);
        }
      } catch (IOException _) {
        // The download fetches a damaged index again, and refuses a malformed one.
      }
    }
    return found.stream().map(Node::block).toList();
  }

  @Override
  public synchronized void release(Object owner) {
    contents.remove(owner);
    store.unpin(owner);
    Owner sharing = owners.remove(owner);
    if (sharing != null) {
      for (BlobId tree : sharing.trees) {
        shared.computeIfPresent(
            tree, (_, it) -> it.owners().remove(sharing) && it.owners().isEmpty() ? null : it);
      }
    }
  }

  /**
   * Authorizes a request. Knowing a tree's id is not enough, because a command on a worker can
   * learn the ids of other jobs' trees.
   */
  private Optional<AllowedBlocks> find(BlobId id, PeerId asker, ByteString ticket) {
    for (AllowedBlocks.OfContent content : contents.values()) {
      if (content.id.equals(id) && content.reader.equals(asker)) {
        return Optional.of(content);
      }
    }
    Referrals referrals = referralsFor(id, asker);
    if (referrals != null || store.mayRead(id, asker.toString())) {
      return Optional.of(new AllowedBlocks.AsSource(store, id, asker, referrals, () -> repair(id)));
    }
    return sourceOf(new Ticket(id, ticket))
        .map(
            source -> {
              Fetch fetch = new Fetch(id, Set.of(source));
              return new AllowedBlocks.AsPartner(
                  store, id, source, () -> fetches.containsKey(fetch));
            });
  }

  /** Returns the referrals of a tree, or null if it is not shared with the asking peer. */
  private synchronized @Nullable Referrals referralsFor(BlobId id, PeerId asker) {
    SharedTree tree = shared.get(id);
    return tree != null && tree.owners().stream().anyMatch(owner -> owner.readers.contains(asker))
        ? tree.referrals()
        : null;
  }

  private synchronized Optional<PeerId> sourceOf(Ticket ticket) {
    return Optional.ofNullable(sourceByTicket.get(ticket));
  }

  private synchronized Semaphore turns(Object peer) {
    return turns.computeIfAbsent(peer, _ -> new Semaphore(TURNS_PER_PEER, true));
  }
}
