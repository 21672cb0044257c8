package io.grapevine.files;

import io.grapevine.files.Reclaimer.Purpose;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Shares out the free space on the disk of a {@link FileFolder}. Each request or job writes against
 * an {@link Allowance}. When that runs short, the cache gives way first, and then the files of
 * finished jobs. Safe for use by many threads.
 */
public final class DiskQuota {
  private final Supplier<DiskRoom> disk;
  private final DiskGauge gauge;
  private final FileCache cache;
  private volatile Reclaimer reclaimer = Reclaimer.NONE;

  /** The bytes that each client's requests have written, as long as those last. */
  private final Map<String, Long> arriving = new ConcurrentHashMap<>();

  /** The bytes of the results that were given room, and have yet to arrive. */
  private final AtomicLong promised = new AtomicLong();

  DiskQuota(Supplier<DiskRoom> disk, FileCache cache) {
    this.disk = disk;
    this.gauge = new DiskGauge(disk);
    this.cache = cache;
  }

  /** Measures the disk. The cache counts as free, since it gives way to everything. */
  public DiskRoom room() {
    return disk.get().plus(cache.bytes());
  }

  /** Like {@link #room}, but never waits, so the value may date from the call before. */
  public DiskRoom latestRoom() {
    return gauge.latest().plus(cache.bytes());
  }

  /**
   * The bytes that the files of accepted jobs can still get, if all evictable files are evicted.
   * Results that are on their way count as arrived, so the value may be negative.
   */
  public long spaceLeft() {
    return room().aboveReserve() - promised.get() + reclaimer.evictableBytes(Purpose.ACCEPTED_JOB);
  }

  /** Whether a handler would find no room on the disk at this moment. */
  public boolean isFull() {
    return disk.get().forFiles() < 0;
  }

  /** Lets the store that has its files here make room for others. */
  public void reclaimBy(Reclaimer store) {
    reclaimer = store;
  }

  public Reclaimer reclaimer() {
    return reclaimer;
  }

  /** An allowance that may use what this function leaves it. */
  Allowance allow(ToLongFunction<DiskRoom> room, @Nullable Purpose purpose) {
    return new Allowance(room, purpose, null);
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
    Allowance allowance = allow(DiskRoom::aboveReserve, Purpose.ACCEPTED_JOB);
    allowance.mayUseReserve = mayUseReserve;
    return allowance;
  }

  /** The room that one request or job may use. */
  public final class Allowance {
    private volatile ToLongFunction<DiskRoom> room;

    private volatile boolean mayUseReserve;

    private volatile boolean hasRunOut;

    /** Its part of {@link #promised}. */
    private final AtomicLong expected = new AtomicLong();

    /** Absent if no stored file gives way to this allowance. */
    private final @Nullable Purpose purpose;

    private final @Nullable String client;

    /** Its part of {@link #arriving}. Only the thread of the request uses this. */
    private long arrived;

    private Allowance(
        ToLongFunction<DiskRoom> room, @Nullable Purpose purpose, @Nullable String client) {
      this.room = room;
      this.purpose = purpose;
      this.client = client;
    }

    /**
     * Checks that so many more bytes fit. If that helps, it evicts cached files, and then stored
     * ones.
     */
    public void requireRoom(long bytes) throws DiskFullException {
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
        room = DiskRoom::forResults;
        requireRoom(bytes);
      } else {
        hasRunOut = true;
        throw new DiskFullException(bytes, null);
      }
    }

    /**
     * How much more the disk must have free for these bytes. A client gets only half of what is
     * freed.
     */
    private long shortage(long bytes) {
      return (Math.min(bytes, DiskRoom.UNKNOWN.free()) - room.applyAsLong(disk.get()))
          * (client == null ? 1 : 2);
    }

    /**
     * Like {@link #requireRoom}, before a transfer. Results also leave the room that others are
     * about to fill, or all would begin and none would fit. The caller ends with {@link
     * #expectNoMore}.
     */
    public void expect(long bytes) throws DiskFullException {
      if (purpose == null) {
        requireRoom(bytes);
      } else {
        expected.addAndGet(bytes);
        requireRoom(promised.addAndGet(bytes));
      }
    }

    public void expectNoMore() {
      expectLess(Long.MAX_VALUE);
    }

    private void expectLess(long bytes) {
      promised.addAndGet(-Math.min(bytes, expected.getAndUpdate(it -> Math.max(0, it - bytes))));
    }

    /** Whether this allowance was ever refused room. */
    public boolean hasRunOut() {
      return hasRunOut;
    }

    /** Accounts for a piece that is about to be written. */
    void take(long bytes) throws DiskFullException {
      requireRoom(bytes);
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
