package io.grapevine.files;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The free and total space of a disk, and the thresholds that govern its use. The last 128 MiB, or
 * half of a smaller disk, are reserved for work that has already been accepted:
 *
 * <pre>
 * below 144 MiB  results with files wait at their workers, if finished jobs will free space
 * below 128 MiB  no new job is accepted, and logs are dropped
 * below  64 MiB  all other results wait too
 * below  16 MiB  the worker is unable to work
 * below   8 MiB  no waiting job starts; the rest is for cancellations and deletions
 * </pre>
 *
 * @param free the free space in bytes
 * @param total the size of the disk in bytes
 */
public record DiskSpace(long free, long total) {
  /** Used for a disk that this peer cannot measure, such as a PostgreSQL server's. */
  public static final DiskSpace UNKNOWN = new DiskSpace(Long.MAX_VALUE / 4, Long.MAX_VALUE / 4);

  private static final long MAX_RESERVE = 128 << 20;

  /**
   * Size up to which a result is always stored, because recording that it must wait would take
   * almost as much space.
   */
  private static final int NEGLIGIBLE = 1 << 10;

  /** Measures the disk that holds the given folder. Blocks if the disk hangs. */
  public static DiskSpace of(Path folder) {
    long total = folder.toFile().getTotalSpace();
    return total == 0 || !Files.isWritable(folder)
        ? UNKNOWN
        : new DiskSpace(folder.toFile().getUsableSpace(), total);
  }

  /** Returns a copy with the given number of additional free bytes. */
  public DiskSpace plus(long bytes) {
    return new DiskSpace(free + bytes, total);
  }

  /** The number of bytes that new jobs must leave free. */
  public long reserve() {
    return Math.min(MAX_RESERVE, total / 2);
  }

  /** The number of bytes that new jobs may use; negative if the free space is below the reserve. */
  public long forNewJobs() {
    return free - reserve();
  }

  /**
   * The number of bytes available for the files of results and job trees. This leaves a margin
   * above the reserve, so that small jobs are still accepted.
   */
  public long aboveReserve() {
    return forNewJobs() - reserve() / 8;
  }

  /** The number of bytes available for a result when waiting would not free any more space. */
  public long forResults() {
    return free - reserve() / 2;
  }

  /**
   * The number of bytes that the temporary files of accepted jobs may use; negative if the disk is
   * full.
   */
  public long forFiles() {
    return free - reserve() / 8;
  }

  /**
   * Whether there is enough space to start waiting jobs. Even an attempt without a result writes
   * history entries.
   */
  public boolean allowsStarts() {
    return free >= reserve() / 16;
  }

  /**
   * Maximum size of SQLite's write-ahead log in bytes. It shrinks to 1 MiB as the free space
   * approaches the reserve.
   */
  public long forWal() {
    return Math.max(forNewJobs() / 16, free / 128);
  }

  /** Whether a result of the given size can be stored on this disk. */
  public boolean fitsResult(long bytes) {
    return bytes <= NEGLIGIBLE || bytes <= forResults();
  }
}
