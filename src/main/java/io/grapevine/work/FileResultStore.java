package io.grapevine.work;

import io.grapevine.coordination.PrivateFiles;
import io.grapevine.coordination.ProcessLock;
import io.grapevine.coordination.ResultStore;
import io.grapevine.job.Content;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.StoredResult;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the results of a worker in a directory, one file each. The directory exists only while it
 * has files. One thread does all work in order. Files that a crash left unfinished, and damaged
 * ones, are removed.
 */
public final class FileResultStore implements ResultStore {
  private static final Logger LOG = LoggerFactory.getLogger(FileResultStore.class);

  /** Tasks that wait for the disk; further ones fail immediately. */
  private static final int TASKS_MAX = 10_000;

  /** Files that are read after a restart; further ones are left alone. */
  private static final int FILES_MAX = 100_000;

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);

  private final Path directory;
  private final int sizeMax;
  private final ThreadPoolExecutor disk =
      new ThreadPoolExecutor(
          1,
          1,
          1,
          TimeUnit.MINUTES,
          new ArrayBlockingQueue<>(TASKS_MAX),
          Thread.ofPlatform().daemon().name("grapevine-results").factory());

  // Guarded by this.
  private @Nullable ProcessLock lock;

  private FileResultStore(Path directory, int sizeMax) {
    this.directory = directory;
    this.sizeMax = sizeMax;
    disk.allowCoreThreadTimeOut(true);
  }

  /**
   * Opens a store. Its directory is created when the first result is stored.
   *
   * @param directory for this store only
   * @param sizeMax bytes of one result; larger files are not results
   * @throws IOException if another store uses the directory
   */
  public static FileResultStore open(Path directory, int sizeMax) throws IOException {
    FileResultStore files = new FileResultStore(directory, sizeMax);
    if (Files.isDirectory(directory)) {
      files.lock();
    }
    return files;
  }

  @Override
  public CompletableFuture<List<StoredResult>> recall() {
    return submit(this::index);
  }

  @Override
  public CompletableFuture<Void> store(StoredResult about, Content result) {
    return submit(
        () -> {
          lock();
          ResultFile.write(file(about.assignment()), about, result);
          force(directory);
          return null;
        });
  }

  @Override
  public CompletableFuture<Content> load(Assignment assignment) {
    return submit(() -> ResultFile.read(file(assignment), sizeMax));
  }

  @Override
  public void forget(Assignment assignment) {
    var _ =
        submit(() -> Files.deleteIfExists(file(assignment)))
            .whenComplete(
                (removed, fault) -> {
                  if (fault != null) {
                    LOG.warn(
                        "The result of {} cannot be deleted; it will be found again after a"
                            + " restart",
                        assignment,
                        fault);
                  }
                });
  }

  @Override
  public void close() {
    disk.shutdown();
    try {
      if (!disk.awaitTermination(CLOSE_LIMIT.toNanos(), TimeUnit.NANOSECONDS)) {
        disk.shutdownNow();
      }
    } catch (InterruptedException interrupted) {
      disk.shutdownNow();
      Thread.currentThread().interrupt();
    }
    unlock();
  }

  private <T> CompletableFuture<T> submit(Callable<T> task) {
    CompletableFuture<T> outcome = new CompletableFuture<>();
    try {
      disk.execute(
          () -> {
            try {
              outcome.complete(task.call());
            } catch (Exception fault) {
              outcome.completeExceptionally(fault);
            }
          });
    } catch (RejectedExecutionException full) {
      outcome.completeExceptionally(new IOException("too many results wait for the disk", full));
    }
    return outcome;
  }

  private Path file(Assignment assignment) {
    return directory.resolve(ResultFile.name(assignment));
  }

  private synchronized void lock() throws IOException {
    if (lock == null) {
      PrivateFiles.createDirectories(directory);
      lock =
          ProcessLock.tryLock(directory.resolve("lock"))
              .orElseThrow(() -> new IOException("a process uses that directory already"));
    }
  }

  private List<StoredResult> index() throws IOException {
    List<StoredResult> found = new ArrayList<>();
    if (!Files.isDirectory(directory)) {
      return found;
    }
    lock();
    int damaged = 0;
    String first = "";
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, this::isOurs)) {
      for (Path file : files) {
        if (found.size() + damaged >= FILES_MAX) {
          break;
        }
        try {
          found.add(ResultFile.describe(file, sizeMax));
        } catch (IOException problem) {
          first = damaged == 0 ? String.valueOf(problem.getMessage()) : first;
          damaged++;
          remove(file);
        }
      }
    }
    if (damaged > 0) {
      LOG.warn("Removed {} damaged files from {}; the first: {}", damaged, directory, first);
    }
    return found;
  }

  private boolean isOurs(Path file) {
    String name = file.getFileName().toString();
    return name.endsWith(ResultFile.SUFFIX) || name.endsWith(ResultFile.UNFINISHED);
  }

  private static void remove(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException stuck) {
      LOG.debug("{} cannot be removed", file, stuck);
    }
  }

  /** Makes a renamed file survive a crash, where the system supports it. */
  private static void force(Path directory) {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    } catch (IOException unable) {
      LOG.debug("{} cannot be forced to disk", directory, unable);
    }
  }

  private synchronized void unlock() {
    if (lock == null) {
      return;
    }
    try {
      lock.delete();
      Files.deleteIfExists(directory);
    } catch (DirectoryNotEmptyException | NoSuchFileException kept) {
      LOG.debug("{} is kept", directory, kept);
    } catch (IOException fault) {
      LOG.warn("{} cannot be removed", directory, fault);
    }
    lock = null;
  }
}
