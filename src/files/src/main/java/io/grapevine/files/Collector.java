package io.grapevine.files;

import io.grapevine.coordination.machine.DiskFullException;
import io.grapevine.files.BlockIndex.Usage;
import io.grapevine.job.data.BlobId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Decides whether a store takes more blocks, and evicts those that were used least recently. Safe
 * for use by many threads.
 *
 * <p>Eviction is mark and sweep. The mark passes the time of each lease down to the blocks of its
 * tree. The sweep chooses the time before which enough bytes were last used, and compacts the packs
 * that have most of these bytes.
 *
 * <p>Accounts share the disk by dynamic thresholds (Choudhury and Hahne, 1998): each may hold nine
 * times what is still free. So one account alone gets 90 % of the room, a second one 90 % of the
 * rest, and some room always remains for the next. The same holds for the entries of the index.
 */
final class Collector {
  private static final int SHARE_FACTOR = 9;

  /** The quota that every account gets as long as the disk has any space. */
  private static final long SHARE_MIN = 32 << 20;

  private static final long HEADROOM_MAX = 20_000_000_000L;
  private static final Duration INTERVAL = Duration.ofMinutes(10);

  /** How many bytes an account may write before the free disk space is checked again. */
  private static final int CREDIT_MAX = 1 << 20;

  /** A pack is compacted only if at least 1/16 of it is garbage. */
  private static final int GARBAGE_PART = 16;

  /**
   * @param sizeMax the size in bytes above which unused blocks are evicted
   * @param blocksMax entries of the index
   * @param grace time after its last use for which a block stays in any case
   * @param isCache whether the store is also limited to a tenth of the disk
   */
  record Limits(long sizeMax, long blocksMax, Duration grace, boolean isCache) {}

  /** Actions that run before each eviction, and touch the blocks that must stay. */
  final Set<Runnable> blockPins = ConcurrentHashMap.newKeySet();

  private final Path folder;
  private final Packs packs;
  private final Leases leases;
  private final KeptTrees kept;
  private final Limits limits;
  private final LongSupplier freeBytes;
  private final InstantSource clock;
  private final Map<String, AtomicLong> credits = new ConcurrentHashMap<>();
  private volatile Instant collected = Instant.EPOCH;

  Collector(
      Path folder,
      Packs packs,
      Leases leases,
      KeptTrees kept,
      Limits limits,
      LongSupplier freeBytes,
      InstantSource clock) {
    this.folder = folder;
    this.packs = packs;
    this.leases = leases;
    this.kept = kept;
    this.limits = limits;
    this.freeBytes = freeBytes;
    this.clock = clock;
  }

  /**
   * Calls {@link #makeRoom} for one block, unless the account has credit left from an earlier call.
   */
  void admit(String account, int length) throws IOException {
    AtomicLong credit = credits.get(account);
    if (credit == null || isDue() || credit.addAndGet(-Math.max(length, 4096)) < 0) {
      makeRoom(account, length);
    }
  }

  /**
   * Evicts blocks if a periodic eviction is due, or to make space for this many bytes.
   *
   * @throws DiskFullException if the bytes do not fit the disk or the account's share even then
   */
  void makeRoom(String account, long bytes) throws IOException {
    packs.createFolder();
    credits.remove(account);
    if (isDue() || room(account, bytes) < 0 || !hasEntries(account)) {
      collect(bytes, !hasEntries(account));
    }
    long free = freeBytes.getAsLong();
    if (free - bytes < BlockStore.RESERVE) {
      throw new DiskFullException(folder, bytes + BlockStore.RESERVE, free);
    }
    long room = room(account, bytes);
    if (room < 0) {
      throw new DiskFullException(
          ("The disk of %s is full for this sender: it holds %s MB there, and the last %s MB are"
                  + " left for others. Make room there, or wait until its files are unused.")
              .formatted(folder, packs.index.usage(account).bytes() / 1_000_000, free / 1_000_000));
    }
    if (!hasEntries(account)) {
      throw new DiskFullException(
          ("The store in %s is full: it has %s blocks in use. Pack small files into an archive, or"
                  + " give that peer a larger heap.")
              .formatted(folder, packs.index.count()));
    }
    credits.put(account, new AtomicLong(Math.min(room, CREDIT_MAX)));
  }

  private boolean isDue() {
    return clock.instant().isAfter(collected.plus(INTERVAL));
  }

  /**
   * Estimates the space that an account has left after adding these bytes. It is negative if they
   * do not fit.
   */
  private long room(String account, long bytes) {
    long left = freeBytes.getAsLong() - BlockStore.RESERVE - bytes;
    long held = packs.index.usage(account).bytes() + bytes;
    return held <= SHARE_MIN ? left : left - held / SHARE_FACTOR;
  }

  private boolean hasEntries(String account) {
    Usage own = packs.index.usage(account);
    return own.blocks() / SHARE_FACTOR < limits.blocksMax() - packs.index.count();
  }

  /**
   * How many bytes to evict before adding these. The aim is to stay within the size limit, and to
   * keep a tenth of the disk free, up to 20 GB.
   */
  private long excess(long bytes) {
    long headroom =
        Math.clamp(folder.toFile().getTotalSpace() / 10, BlockStore.RESERVE, HEADROOM_MAX);
    long most = limits.isCache() ? Math.min(limits.sizeMax(), headroom) : limits.sizeMax();
    long stored = packs.index.usage(null).bytes();
    return bytes + Math.max(stored - most, headroom - freeBytes.getAsLong());
  }

  /** Schedules a background eviction for when the delay and the grace period have both passed. */
  void collectAfter(Duration delay) {
    Thread.startVirtualThread(
        () -> {
          try {
            Thread.sleep(delay.plus(limits.grace()).plusSeconds(2));
            packs.refresh();
            collect(0, false);
          } catch (IOException | InterruptedException _) {
            // The next write tries again.
          }
        });
  }

  /**
   * @param needsEntries whether the index is full; then all unused blocks are evicted
   */
  private synchronized void collect(long bytes, boolean needsEntries) throws IOException {
    Instant now = clock.instant();
    // Collect at most once a second, so that refused writes do not each cause a walk. Last-use
    // times have a resolution of one second anyway.
    if (now.getEpochSecond() == collected.getEpochSecond()) {
      return;
    }
    collected = now;
    credits.clear();
    long excess = needsEntries ? Long.MAX_VALUE : excess(bytes);
    long usedBefore = now.minus(limits.grace()).getEpochSecond();
    if (excess <= 0 || evictable(usedBefore).isEmpty()) {
      return;
    }
    mark(now.getEpochSecond());
    excess -= sweep(cutoff(excess, usedBefore), excess);
    // Sweep again without the cutoff: the oldest blocks may be spread so thinly that no pack was
    // worth compacting.
    long _ = sweep(usedBefore, excess);
  }

  private void mark(long now) throws IOException {
    // Invalidate the caches of complete trees, so that concurrent walks touch every block instead
    // of relying on a lease that this pass may miss.
    packs.index.nextEpoch();
    blockPins.forEach(Runnable::run);
    AtomicLong second = new AtomicLong(now);
    Walk walk =
        new Walk(
            digest -> packs.open(digest, packs.use(digest, 0)).readAllBytes(),
            block -> packs.use(block.digest(), second.get()) != null,
            Walk.Memory.NONE);
    for (BlobId tree : kept.sweep(it -> packs.use(it.digest(), 0) != null)) {
      var _ = walk.isWhole(Node.tree(tree));
    }
    for (Leases.Lease lease : leases.latestFirst()) {
      second.set(lease.second());
      var _ = walk.isWhole(lease.root());
    }
  }

  /**
   * Finds the LRU cutoff: the earliest epoch second such that older blocks add up to this many
   * bytes.
   */
  private long cutoff(long bytes, long latest) {
    TreeMap<Long, Long> bytesBySecond = new TreeMap<>();
    packs.index.forEach(it -> bytesBySecond.merge(it.used(), (long) it.recordSize(), Long::sum));
    long sum = 0;
    for (Map.Entry<Long, Long> second : bytesBySecond.headMap(latest).entrySet()) {
      sum += second.getValue();
      if (sum >= bytes) {
        return second.getKey() + 1;
      }
    }
    return latest;
  }

  /** The packs that are worth a compaction, with the bytes that it would free. */
  private Map<Pack, Long> evictable(long usedBefore) {
    Map<Pack, Long> garbage = new HashMap<>();
    packs.index.packs().forEach(pack -> garbage.put(pack, (long) pack.size()));
    packs.index.forEach(
        place -> {
          if (place.used() >= usedBefore) {
            garbage.merge(place.pack(), (long) -place.recordSize(), Long::sum);
          }
        });
    garbage.entrySet().removeIf(it -> it.getValue() * GARBAGE_PART < it.getKey().size());
    return garbage;
  }

  /** Compacts packs, the emptiest first, until enough bytes are freed. Returns the bytes freed. */
  private long sweep(long usedBefore, long bytes) throws IOException {
    Map<Pack, Long> garbage = bytes > 0 ? evictable(usedBefore) : Map.of();
    List<Map.Entry<Pack, Long>> emptiestFirst =
        garbage.entrySet().stream()
            .sorted(Comparator.comparingLong(it -> it.getKey().size() - it.getValue()))
            .toList();
    long freed = 0;
    for (Map.Entry<Pack, Long> pack : emptiestFirst) {
      if (freed < bytes && packs.compact(pack.getKey(), usedBefore)) {
        freed += pack.getValue();
      }
    }
    return freed;
  }
}
