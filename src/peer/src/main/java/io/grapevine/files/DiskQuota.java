package io.grapevine.files;

import io.grapevine.files.Reclaimer.Purpose;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Allocates the free space on a {@link FileFolder}'s disk. Each request or job writes against an
 * {@link Allowance}. When space runs low, cached files are evicted first, followed by the files of
 * finished jobs. Thread-safe.
 */
public final class DiskQuota {
  private final Supplier<DiskSpace> disk;
  private final DiskGauge gauge;
  private final FileCache cache;
  private volatile Reclaimer reclaimer = Reclaimer.NONE;

  /** The number of bytes written by each client's in-flight requests. */
  private final Map<String, Long> arriving = new ConcurrentHashMap<>();

  /** The number of bytes reserved for results that have not arrived yet. */
  private final AtomicLong promised = new AtomicLong();

  DiskQuota(Supplier<DiskSpace> disk, FileCache cache) {
    this.disk = disk;
    this.gauge = new DiskGauge(disk);
    this.cache = cache;
  }

  /** Measures the disk. Cached files count as free space, because they can always be evicted. */
  public DiskSpace diskSpace() {
    return disk.get().plus(cache.bytes());
  }

  /** Like {@link #diskSpace}, but never blocks, so the value may be stale. */
  public DiskSpace latestDiskSpace() {
    return gauge.latest().plus(cache.bytes());
  }

  /**
   * The number of bytes available for the files of accepted jobs if all evictable files were
   * evicted. Space reserved for incoming results counts as used, so the value may be negative.
   */
  public long spaceLeft() {
    return diskSpace().aboveReserve()
        - promised.get()
        + reclaimer.evictableBytes(Purpose.ACCEPTED_JOB);
  }

  /** Whether the disk is currently too full for a handler to write files. */
  public boolean isFull() {
    return disk.get().forFiles() < 0;
  }

  /** Sets the store that can evict its files from this folder to free disk space. */
  public void reclaimBy(Reclaimer store) {
    reclaimer = store;
  }

  public Reclaimer reclaimer() {
    return reclaimer;
  }

  /**
   * Creates an allowance whose limit is computed from the disk's current space by the given
   * function.
   */
  Allowance allow(ToLongFunction<DiskSpace> limit, @Nullable Purpose purpose) {
    return new Allowance(limit, purpose, null);
  }

  /** See {@link FileFolder#openFor}. */
  Allowance allowUpload(String client, Supplier<Long> stored) {
    return new Allowance(
        it -> (it.forNewJobs() - stored.get() - arriving.getOrDefault(client, 0L)) / 2,
        Purpose.UPLOAD,
        client);
  }

  /** See {@link FileFolder#forResultOf}. */
  Allowance allowResult(boolean mayUseReserve) {
    Allowance allowance = allow(DiskSpace::aboveReserve, Purpose.ACCEPTED_JOB);
    allowance.mayUseReserve = mayUseReserve;
    return allowance;
  }

  /** The disk space that one request or job may use. */
  public final class Allowance {
    private volatile ToLongFunction<DiskSpace> limit;

    private volatile boolean mayUseReserve;

    private volatile boolean hasRunOut;

    /** This allowance's share of {@link #promised}. */
    private final AtomicLong expected = new AtomicLong();

    /**
     * Determines which stored files may be evicted for this allowance, or null if no files may be
     * evicted.
     */
    private final @Nullable Purpose purpose;

    private final @Nullable String client;

    /** This allowance's share of {@link #arriving}. Accessed only by the request thread. */
    private long arrived;

    private Allowance(
        ToLongFunction<DiskSpace> limit, @Nullable Purpose purpose, @Nullable String client) {
      this.limit = limit;
      this.purpose = purpose;
      this.client = client;
    }

    /**
     * Ensures that the given number of additional bytes can be written, evicting cached and then
     * stored files if that frees enough space.
     */
    public void requireSpace(long bytes) throws DiskFullException {
      long shortage = shortage(bytes);
      if (shortage > cache.bytes() && purpose != null) {
        reclaimer.reclaim(disk.get().free() + shortage, purpose);
        shortage = shortage(bytes);
      }
      long lacking = shortage - cache.bytes();
      if (lacking <= 0) {
        if (shortage > 0) {
          cache.evictDownTo(-lacking);
        }
      } else if (mayUseReserve
          && lacking
              > reclaimer.evictableBytes(Purpose.ACCEPTED_JOB)
                  + reclaimer.expiringBytes()
                  + promised.get()
                  - expected.get()) {
        mayUseReserve = false;
        limit = DiskSpace::forResults;
        requireSpace(bytes);
      } else {
        hasRunOut = true;
        throw new DiskFullException(bytes, null);
      }
    }

    /**
     * The additional free space that is needed to write the given number of bytes. It is doubled
     * for uploads, because a client may use only half of the freed space.
     */
    private long shortage(long bytes) {
      return (Math.min(bytes, DiskSpace.UNKNOWN.free()) - limit.applyAsLong(disk.get()))
          * (client == null ? 1 : 2);
    }

    /**
     * Like {@link #requireSpace}, but called before a transfer. For results, it also reserves the
     * space and respects other transfers' reservations. Otherwise many transfers could start and
     * none would have space to finish. The caller must call {@link #expectNoMore} afterwards.
     */
    public void expect(long bytes) throws DiskFullException {
      if (purpose == null) {
        requireSpace(bytes);
      } else {
        expected.addAndGet(bytes);
        requireSpace(promised.addAndGet(bytes));
      }
    }

    public void expectNoMore() {
      expectLess(Long.MAX_VALUE);
    }

    private void expectLess(long bytes) {
      promised.addAndGet(-Math.min(bytes, expected.getAndUpdate(it -> Math.max(0, it - bytes))));
    }

    /** Whether a request against this allowance has ever failed for lack of disk space. */
    public boolean hasRunOut() {
      return hasRunOut;
    }

    /** Accounts for a piece that is about to be written. */
    void take(long bytes) throws DiskFullException {
      requireSpace(bytes);
      expectLess(bytes);
      countArriving(Math.max(FileFolder.MIN_FILE_BYTES, bytes));
    }

    /** Stops counting the written bytes against their client, whose request has ended. */
    void release() {
      countArriving(-arrived);
    }

    private void countArriving(long bytes) {
      if (client != null && bytes != 0) {
        arrived += bytes;
        arriving.merge(client, bytes, (all, more) -> all + more == 0 ? null : all + more);
      }
    }
  }
}
