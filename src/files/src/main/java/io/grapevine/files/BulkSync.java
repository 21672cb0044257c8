package io.grapevine.files;

import io.grapevine.coordination.machine.Disk;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Fsyncs many files at once. A failure has the same meaning as in {@link Disk}. */
public final class BulkSync {
  /** The maximum number of concurrent fsyncs. A file system can commit them together. */
  private static final int PARALLEL_MAX = 32;

  private BulkSync() {}

  /**
   * Fsyncs files and directories in no particular order, in about the time of one fsync.
   *
   * <p>Up to 32 are synced in parallel. For more, Linux uses one {@code syncfs} call per file
   * system. That also waits for what other programs have written there, which is why a few files do
   * not use it. Other systems sync 32 at a time.
   */
  public static void sync(Collection<Path> paths) throws IOException {
    Set<Path> distinct = new LinkedHashSet<>(paths);
    List<Callable<@Nullable Void>> syncs = new ArrayList<>();
    List<Path> fileSystems =
        distinct.size() > PARALLEL_MAX ? Syncfs.oneOfEach(distinct) : List.of();
    for (Path path : fileSystems.isEmpty() ? distinct : fileSystems) {
      syncs.add(
          () -> {
            if (fileSystems.isEmpty()) {
              Disk.sync(path);
            } else {
              Syncfs.sync(path);
            }
            return null;
          });
    }
    runAll(syncs);
  }

  /**
   * Runs the syncs on other threads, so that the caller can be interrupted even if a disk hangs.
   */
  private static void runAll(List<Callable<@Nullable Void>> syncs) throws IOException {
    ExecutorService threads =
        Executors.newFixedThreadPool(
            PARALLEL_MAX, Thread.ofPlatform().daemon().name("grapevine-sync").factory());
    try {
      for (Future<@Nullable Void> sync : syncs.stream().map(threads::submit).toList()) {
        sync.get();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The wait for the disk was interrupted.");
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof IOException cause ? cause : new IOException(failed);
    } finally {
      threads.shutdownNow();
    }
  }
}
