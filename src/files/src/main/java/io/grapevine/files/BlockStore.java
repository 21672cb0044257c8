package io.grapevine.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.machine.DiskException;
import io.grapevine.coordination.machine.DiskFullException;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The blocks of a peer, in a folder. A block is checked, written, and then visible. Safe for use by
 * many threads of one process.
 *
 * <p>Blocks are appended to {@link Packs}, and found by an index in memory that takes at most a
 * sixth of the heap. Which subtrees are whole is in memory too (see {@link Inventory}), so a
 * question about a tree costs what has changed in it, and no system call for any of its files.
 *
 * <p>A block survives a loss of power once the store has been {@linkplain #sync synced}. Others may
 * be missing afterwards, but do not count as present if they are damaged. A read checks its block,
 * and removes a damaged one so that it is fetched again. A failure of the disk is a {@link
 * DiskException}.
 *
 * <p>The store is a cache. Above its size, or when the disk runs low, the {@link Collector} evicts
 * the blocks that were used least recently. A block stays while a tree with it is pinned or kept,
 * and for an hour after its last use, so that an upload can end before a job pins it. Each block is
 * {@linkplain #chargedTo charged} to the account that wrote it first, and no account can take the
 * whole disk.
 */
public final class BlockStore implements Blocks, Blocks.Sink {
  private static final long SIZE_MAX = 20_000_000_000L;

  /**
   * The maximum number of blocks. An index entry takes up to 85 bytes, so this is a sixth of the
   * heap.
   */
  private static final long BLOCKS_MAX = Math.min(Runtime.getRuntime().maxMemory() / 512, 1 << 24);

  /** The disk space that blocks must leave free for the database. */
  public static final long RESERVE = 256 << 20;

  static final Duration GRACE = Duration.ofHours(1);
  private static final Duration CACHE_GRACE = Duration.ofSeconds(2);

  /**
   * How long the blocks of an interrupted fetch are kept, so that it can resume on a new stream.
   */
  public static final Duration BREAK_MAX = Duration.ofMinutes(1);

  private static final int INVENTORIES_MAX = 256;

  /** What all accounts of one folder have in common. */
  private static final class Shared {
    final Path folder;
    final LongSupplier freeBytes;
    final InstantSource clock;
    final Packs packs;
    final Leases leases;
    final KeptTrees kept;
    final Collector collector;
    final Inventory everything;
    final BoundedMap<String, Inventory> inventories = new BoundedMap<>(INVENTORIES_MAX);

    Shared(Path folder, Collector.Limits limits, LongSupplier freeBytes, InstantSource clock) {
      this.folder = folder;
      this.freeBytes = freeBytes;
      this.clock = clock;
      this.packs = new Packs(folder, clock);
      this.leases = new Leases(clock);
      this.kept = new KeptTrees(folder.resolve("kept"), clock);
      this.collector = new Collector(folder, packs, leases, kept, limits, freeBytes, clock);
      this.everything = new Inventory(packs, leases, null);
    }
  }

  private final Shared shared;
  private final Packs packs;
  private final String account;

  /** A store of 20 GB. Its folder is created at the first write, for this user only. */
  public BlockStore(Path folder) {
    this(folder, SIZE_MAX, folder.toFile()::getUsableSpace, InstantSource.system());
  }

  /**
   * @param sizeMax the size in bytes above which unused blocks are evicted
   * @param freeBytes supplies the free space on the folder's disk
   */
  public BlockStore(Path folder, long sizeMax, LongSupplier freeBytes, InstantSource clock) {
    this(folder, new Collector.Limits(sizeMax, BLOCKS_MAX, GRACE, false), freeBytes, clock);
  }

  BlockStore(Path folder, Collector.Limits limits, LongSupplier freeBytes, InstantSource clock) {
    this(new Shared(folder, limits, freeBytes, clock), "own");
  }

  private BlockStore(Shared shared, String account) {
    this.shared = shared;
    this.packs = shared.packs;
    this.account = account;
  }

  /**
   * Returns a view of this store whose writes count against the quota of a peer or a client.
   *
   * @param sender the id of a peer, or the name of a client
   */
  public BlockStore chargedTo(String sender) {
    return new BlockStore(shared, fileName(sender));
  }

  private static String fileName(String name) {
    return Digest.of(name.getBytes(UTF_8)).hex().substring(0, 32);
  }

  /**
   * Creates a cache in a subfolder. It is limited to a tenth of the disk, and its unused blocks can
   * be evicted after seconds instead of an hour.
   */
  public BlockStore cache(String name, long bytesMax) {
    var limits = new Collector.Limits(bytesMax, BLOCKS_MAX, CACHE_GRACE, true);
    var cache = new BlockStore(shared.folder.resolve(name), limits, shared.freeBytes, shared.clock);
    cache.shared.collector.collectAfter(BREAK_MAX); // Evicts leftovers of a restart.
    return cache;
  }

  // Presence and integrity

  /** All blocks of the store. */
  public Inventory inventory() {
    return shared.everything;
  }

  /**
   * The blocks that these peers are known to have had. Only they count as present in these peers'
   * trees.
   */
  public Inventory inventory(Collection<PeerId> peers) {
    String name =
        fileName(
            peers.stream().map(PeerId::toString).distinct().sorted().collect(Collectors.joining()));
    packs.refresh();
    BoundedMap<String, Inventory> loaded = shared.inventories;
    synchronized (loaded) {
      Inventory inventory = loaded.remove(name);
      while (loaded.values().stream().mapToLong(Inventory::size).sum() > BLOCKS_MAX) {
        loaded.pollFirstEntry();
      }
      if (inventory == null) {
        Path file = shared.folder.resolve("known").resolve(name);
        inventory = new Inventory(packs, shared.leases, new KnownBlocks(file, packs.index));
      }
      loaded.put(name, inventory);
      return inventory;
    }
  }

  /** Whether a block is here with this size, without reading it. Asking counts as a use. */
  public boolean has(BlobId block) {
    return packs.has(block);
  }

  /** Whether all blocks of a tree and its files are here. Asking counts as a use. */
  public boolean hasTree(BlobId tree) {
    return isWhole(Node.tree(tree));
  }

  /** Whether the block of a node and all blocks below it are here. Asking counts as a use. */
  public boolean isWhole(Node node) {
    return shared.everything.isWhole(node);
  }

  /** Whether a block is here and undamaged. It reads the block, and removes a damaged one. */
  public boolean isIntact(BlobId block) {
    if (!has(block)) {
      return false;
    }
    try {
      packs.open(block.digest()).check();
      return true;
    } catch (IOException absent) {
      return false;
    }
  }

  /** Reads all blocks of a tree, removes the damaged ones, and returns whether it is whole. */
  public boolean check(BlobId tree) {
    packs.refresh();
    return new Walk(this, this::isIntact, Walk.Memory.NONE).isWhole(Node.tree(tree));
  }

  // Reading and writing

  /** Reads and verifies a block. A damaged one is removed, so that it is fetched again. */
  @Override
  public byte[] read(Digest digest) throws IOException {
    return packs.open(digest).readAllBytes();
  }

  /**
   * Streams a block without loading it onto the heap. The stream verifies the block before it
   * returns the last 64 KiB, so a reader never gets the whole of a damaged block. It needs no
   * closing.
   *
   * @throws NoSuchFileException here or from a read, if the block is missing, or was damaged and
   *     has been removed
   */
  public InputStream open(Digest digest) throws IOException {
    return packs.open(digest);
  }

  /**
   * Returns the content of a blob, which is streamed from the disk. Each block is verified before
   * its first byte is returned.
   *
   * @param repair tries to bring back the blocks that are damaged or missing
   */
  public Bytes bytes(BlobId blob, Runnable repair) {
    Blobs.Extents extents = new Blobs.Extents(repairedBy(repair::run), blob);
    return Bytes.of(new StoredBytes(this, extents, repair), blob.size());
  }

  @Override
  public Digest write(byte[] block) throws IOException {
    BlobId id = new BlobId(Digest.of(block), block.length);
    packs.refresh();
    if (!isIntact(id)) {
      shared.collector.admit(account, block.length);
      packs.append(account, id, new ByteArrayInputStream(block), () -> true, now());
    }
    return id.digest();
  }

  /**
   * Stores the next bytes of a stream as a block, without having it on the heap.
   *
   * @param length in bytes, at most {@link BlobId#BLOCK_SIZE}
   * @return false if the bytes have another digest; then nothing is stored
   * @throws DiskFullException if there is no room
   */
  public boolean write(Digest digest, int length, InputStream in) throws IOException {
    Objects.checkIndex(length, BlobId.BLOCK_SIZE + 1);
    BlobId id = new BlobId(digest, length);
    MessageDigest hash = Digest.sha256(length);
    InputStream hashed = new DigestInputStream(in, hash);
    packs.refresh();
    if (isIntact(id)) {
      // The block is already stored, but the sender must still prove that it has the bytes.
      discard(hashed, length);
      return Digest.ofDigest(hash.digest()).equals(digest);
    }
    shared.collector.admit(account, length);
    return packs.append(
        account, id, hashed, () -> Digest.ofDigest(hash.digest()).equals(digest), now());
  }

  private static void discard(InputStream in, int length) throws IOException {
    byte[] buffer = new byte[Math.min(length, 64 << 10)];
    for (int left = length; left > 0; left -= buffer.length) {
      int count = Math.min(left, buffer.length);
      if (in.readNBytes(buffer, 0, count) < count) {
        throw new EOFException("a block ends early");
      }
    }
  }

  private long now() {
    return shared.clock.millis() / 1000;
  }

  /**
   * Fsyncs all new blocks, and does nothing if there are none. A failed sync on another thread may
   * have discarded blocks, so a caller that vouches for a tree must call {@link #hasTree}
   * afterwards.
   *
   * @throws DiskException if the disk fails; the new blocks are gone then
   */
  public void sync() throws IOException {
    packs.refresh();
    packs.sync();
  }

  /**
   * Calls {@link #sync()}, and then checks that these trees are still complete.
   *
   * @throws DiskException if the disk fails, or a block of these trees is gone
   */
  public void sync(Collection<BlobId> trees) throws IOException {
    sync();
    if (!trees.stream().allMatch(this::hasTree)) {
      throw new DiskException(shared.folder, "it has lost blocks that were just written");
    }
  }

  /**
   * Evicts unused blocks if a periodic eviction is due, or to make space for this many bytes.
   *
   * @throws DiskFullException if the bytes do not fit the disk or the share even then
   */
  public void makeRoom(long bytes) throws IOException {
    shared.collector.makeRoom(account, bytes);
  }

  // Protection from eviction

  /**
   * Keeps the blocks of a tree, also those that come later, until {@link #unpin} or the end of the
   * process. It does not block.
   *
   * @param owner any value with {@code equals}
   */
  public void pin(Object owner, BlobId tree) {
    shared.leases.pin(owner, tree);
  }

  /** Ends all pins of an owner. That counts as a use of its trees. */
  public void unpin(Object owner) {
    shared.leases.unpin(owner);
  }

  /**
   * Pins individual blocks. The action runs before each eviction, and must touch the blocks to
   * keep.
   */
  public void pinBlocks(Runnable use) {
    shared.collector.blockPins.add(use);
  }

  /** Unpins blocks, and soon brings a cache down to its size. It does not block. */
  public void unpinBlocks(Runnable use) {
    shared.collector.blockPins.remove(use);
    shared.collector.collectAfter(Duration.ZERO);
  }

  /**
   * Keeps the blocks of an interrupted fetch from a peer for {@link #BREAK_MAX}, by setting their
   * last use in the future. Pins would let a peer fill the heap by breaking off many fetches.
   */
  public void keepForBreak(List<BlobId> blocks, PeerId from) {
    long until = now() + BREAK_MAX.toSeconds();
    blocks.stream()
        .filter(inventory(List.of(from))::has)
        .forEach(block -> packs.use(block.digest(), until));
    shared.collector.collectAfter(BREAK_MAX);
  }

  /** Calls {@link #keep(Collection, Instant, List, PeerId)} for one tree without a source. */
  public void keep(BlobId tree, Instant until, List<String> readers) throws IOException {
    keep(List.of(tree), until, readers, null);
  }

  /**
   * Fsyncs trees, and protects their blocks from eviction until the given time, even across a power
   * loss. A later call for the same tree replaces an earlier one.
   *
   * @param until if it has passed, the trees are released, and nothing is synced
   * @param readers ids of the peers that may fetch the trees for as long as they are here
   * @param source the peer from which damaged blocks can be fetched again
   * @throws DiskException if the disk fails, or if a tree that is to be kept is not whole
   */
  public void keep(
      Collection<BlobId> trees, Instant until, List<String> readers, @Nullable PeerId source)
      throws IOException {
    packs.createFolder();
    if (until.isAfter(shared.clock.instant())) {
      sync(trees);
    }
    try {
      shared.kept.mark(trees, until, readers, source);
    } catch (InterruptedIOException interrupted) {
      throw interrupted;
    } catch (IOException failed) {
      throw DiskException.of(shared.folder, failed);
    }
  }

  public boolean isKept(BlobId tree) {
    return shared.kept.isKept(tree);
  }

  /** Whether a tree is or was kept for the peer with this id. */
  public boolean mayRead(BlobId tree, String reader) {
    return shared.kept.mayRead(tree, reader);
  }

  /** The peer from which a kept tree has come. */
  public Optional<PeerId> source(BlobId tree) {
    return shared.kept.source(tree);
  }
}
