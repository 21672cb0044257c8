package io.grapevine.run.workspace;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;

import io.grapevine.coordination.machine.DiskFullException;
import io.grapevine.run.system.Linux;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The disk that has the folders of runs. A command may ignore a write that fails, so this machine
 * keeps a reserve and ends its commands before any write does. Safe for use by many threads.
 *
 * <p>A shortage is given as the words that follow "The disk of this machine".
 */
public final class RunDisk {
  /** Below this many free bytes, no command starts, and running ones end. */
  public static final long RESERVE = 256L << 20;

  /** Likewise for free inodes. */
  static final long INODE_RESERVE = 256;

  /** With less than this part of a reserve, a write may have failed already. */
  private static final int EXHAUSTED_PART = 256;

  private static final int PROBE_BYTES = 8192;
  private static final String FULL = "is full";
  private static final String REFUSING =
      "takes no more data: it is full, over its quota or read-only";

  /** Java gives no error number. In another language the free space and the probe must tell. */
  private static final Pattern NO_ROOM = Pattern.compile("No space left|uota exceeded");

  private final Path folder;
  private final Supplier<Free> free;
  private volatile boolean isRefusing;
  private volatile @Nullable Exhaustion latest;

  private record Exhaustion(String shortage, long nanos) {}

  /** What this user may still fill. */
  public record Free(long bytes, long inodes) {}

  public RunDisk(Path folder) {
    this(folder, () -> measure(Files.isDirectory(folder) ? folder : folder.resolveSibling("")));
  }

  public RunDisk(Path folder, Supplier<Free> free) {
    this.folder = folder;
    this.free = free;
  }

  private static Free measure(Path folder) {
    return new Free(
        folder.toFile().getUsableSpace(), Linux.IS_HERE ? inodes(folder) : Long.MAX_VALUE);
  }

  private static long inodes(Path folder) {
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment statvfs = memory.allocate(JAVA_LONG, 32);
      Linux.call("statvfs", memory.allocateFrom(folder.toString()).address(), statvfs.address());
      long all = statvfs.getAtIndex(JAVA_LONG, /* f_files */ 5);
      // A file system without a limit, such as Btrfs, has 0 for both.
      return all <= 0 ? Long.MAX_VALUE : statvfs.getAtIndex(JAVA_LONG, /* f_favail */ 7);
    }
  }

  public long freeBytes() {
    return free.get().bytes();
  }

  /** Whether so many bytes fit besides the reserve. */
  boolean hasRoomFor(long bytes) {
    return free.get().bytes() - bytes >= RESERVE && shortage().isEmpty();
  }

  /** Why no command may run now; empty if there is room. Writes nothing, so it does not wait. */
  public Optional<String> shortage() {
    Free now = free.get();
    below(now, EXHAUSTED_PART).ifPresent(it -> latest = new Exhaustion(it, System.nanoTime()));
    return below(now, 1);
  }

  /**
   * A shortage so great that a write may have failed, if {@link #shortage} has seen one since a
   * time. The clean-up after one run must not hide it from the others.
   */
  public Optional<String> exhaustionSince(long nanos) {
    return Optional.ofNullable(latest)
        .filter(it -> it.nanos() - nanos > 0)
        .map(Exhaustion::shortage);
  }

  private Optional<String> below(Free now, int part) {
    if (now.bytes() < RESERVE / part) {
      return Optional.of("%s: less than %s MiB are free".formatted(FULL, RESERVE >> 20));
    }
    if (now.inodes() < INODE_RESERVE / part) {
      return Optional.of(FULL + ": it has no inodes for more files");
    }
    return isRefusing ? Optional.of(REFUSING) : Optional.empty();
  }

  /** Tries a small write, since only that shows a quota. The answer holds until the next probe. */
  public void probe() {
    try {
      if (!Files.isDirectory(folder)) {
        Files.createDirectories(folder);
      }
      Path file = folder.resolve("probe-" + ThreadLocalRandom.current().nextLong(Long.MAX_VALUE));
      try (OutputStream out = Files.newOutputStream(file, CREATE_NEW, DELETE_ON_CLOSE)) {
        out.write(new byte[PROBE_BYTES]);
      }
      isRefusing = false;
    } catch (IOException refused) {
      isRefusing = true;
    }
  }

  /** The shortage that has caused a failure; empty if the disk is not the cause. */
  public Optional<String> causeOf(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String message = String.valueOf(cause.getMessage());
      if (cause instanceof DiskShortageException) {
        return Optional.of(message);
      } else if (cause instanceof DiskFullException) {
        return Optional.of("is too full for the files");
      } else if (NO_ROOM.matcher(message).find()) {
        return Optional.of(FULL + ", or over its quota");
      }
    }
    probe();
    return shortage();
  }
}
