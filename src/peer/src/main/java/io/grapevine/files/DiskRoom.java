package io.grapevine.files;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The space on a disk, and who may use it. The last 128 MiB, or half of a smaller disk, are a
 * reserve for work that was accepted already:
 *
 * <pre>
 * below 144 MiB  results with files wait at their workers, if finished jobs will free the room
 * below 128 MiB  no new job is accepted, and logs are dropped
 * below  64 MiB  all other results wait too
 * below  16 MiB  the worker is unable to work
 * below   8 MiB  no waiting job starts, and the rest is for cancellations and deletions
 * </pre>
 *
 * @param free the free space in bytes
 * @param total the size of the disk in bytes
 */
public record DiskRoom(long free, long total) {
  /** For a disk that this peer cannot measure, such as that of PostgreSQL. */
  public static final DiskRoom UNKNOWN = new DiskRoom(Long.MAX_VALUE / 4, Long.MAX_VALUE / 4);

  private static final long MAX_RESERVE = 128 << 20;

  /** A result of this size takes hardly more room than the note that it has to wait. */
  private static final int NEGLIGIBLE = 1 << 10;

  /** Measures the disk of a folder, which blocks while that disk hangs. */
  public static DiskRoom of(Path folder) {
    long total = folder.toFile().getTotalSpace();
    return total == 0 || !Files.isWritable(folder)
        ? UNKNOWN
        : new DiskRoom(folder.toFile().getUsableSpace(), total);
  }

  /** The same disk with so many more bytes free. */
  public DiskRoom plus(long bytes) {
    return new DiskRoom(free + bytes, total);
  }

  /** The bytes that new jobs must leave free. */
  public long reserve() {
    return Math.min(MAX_RESERVE, total / 2);
  }

  /** The bytes that new jobs may use; negative within the reserve. */
  public long forNewJobs() {
    return free - reserve();
  }

  /**
   * The bytes that the files of results and trees may use. They leave a margin, so that small jobs
   * are still accepted.
   */
  public long aboveReserve() {
    return forNewJobs() - reserve() / 8;
  }

  /** The bytes that a result may use if no wait would bring it more room. */
  public long forResults() {
    return free - reserve() / 2;
  }

  /** The bytes that the temporary files of accepted jobs may use; negative if the disk is full. */
  public long forFiles() {
    return free - reserve() / 8;
  }

  /** Whether waiting jobs may start. Even an attempt without a result adds to its history. */
  public boolean allowsStarts() {
    return free >= reserve() / 16;
  }

  /**
   * The most bytes for SQLite's write-ahead log. They are a megabyte at the edge of the reserve.
   */
  public long forWal() {
    return Math.max(forNewJobs() / 16, free / 128);
  }

  /** Whether a store on this disk can take a result of so many bytes. */
  public boolean fitsResult(long bytes) {
    return bytes <= NEGLIGIBLE || bytes <= forResults();
  }
}
