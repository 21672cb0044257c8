package io.grapevine.run.worker;

import io.grapevine.files.Blocks;
import io.grapevine.files.FileExchange;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.folder.Folders;
import io.grapevine.work.JobContext;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The trees {@code files}, {@code with} and {@code localCaches} of a payload. All items of a sweep
 * have the same ones, so a {@link CommandSlot} fetches, pins and parses them once. For one thread
 * at a time.
 */
final class ProjectTrees implements AutoCloseable {
  private final FileExchange exchange;
  private final Optional<BlobId> filesId;
  private final List<BlobId> withIds;
  private final Optional<BlobId> cachesId;
  private boolean isFetched;
  private @Nullable Tree files;
  private @Nullable Tree with;

  ProjectTrees(FileExchange exchange, RunPayload payload) {
    this.exchange = exchange;
    this.filesId = payload.files();
    this.withIds = payload.with();
    this.cachesId = payload.caches();
  }

  /**
   * Fetches these trees unless that is done, and the tree that only this job has.
   *
   * @param pin the owner for which that last tree is pinned
   * @return the number of bytes that came over the network
   */
  long fetch(JobContext job, Optional<BlobId> own, Object pin)
      throws IOException, InterruptedException {
    long bytes = 0;
    if (!isFetched) {
      List<BlobId> trees = new ArrayList<>(withIds);
      filesId.ifPresent(trees::add);
      cachesId.ifPresent(trees::add);
      for (BlobId tree : trees) {
        bytes += fetch(job, tree, this);
      }
      isFetched = true;
    }
    bytes += own.isPresent() ? fetch(job, own.get(), pin) : 0;
    if (bytes > 0) {
      job.progress(0, "running");
    }
    return bytes;
  }

  /** As {@link #fetch}, after the store has dropped a damaged block. */
  void fetchAgain(JobContext job, Optional<BlobId> own, Object pin) throws IOException {
    isFetched = false;
    try {
      long _ = fetch(job, own, pin);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the run was stopped");
    }
  }

  private long fetch(JobContext job, BlobId tree, Object pin)
      throws IOException, InterruptedException {
    return exchange.fetch(
        pin,
        tree,
        List.of(job.requester()),
        (present, total) -> {
          if (job.signal().isPresent() && !job.isResumed()) {
            throw new InterruptedIOException("the run was stopped");
          }
          job.progress((int) (100 * present / Math.max(1, total)), "fetching files");
        });
  }

  /** The files of the project. */
  Tree files(Blocks blocks) throws IOException {
    if (files == null) {
      files = filesId.isPresent() ? Tree.read(blocks, filesId.get()) : Tree.EMPTY;
    }
    return files;
  }

  /** All trees of {@code with} as one. */
  Tree with(Blocks blocks) throws IOException {
    if (with == null) {
      Tree all = Tree.EMPTY;
      for (BlobId id : withIds) {
        all = all.plus(Tree.read(blocks, id));
      }
      with = all;
    }
    return with;
  }

  /** The paths of the caches that the user's own project has; null if the payload does not say. */
  @Nullable Set<String> caches(Blocks blocks) throws IOException {
    return cachesId.isPresent() ? Folders.pathsOf(Tree.read(blocks, cachesId.get())) : null;
  }

  /** Removes the pins. */
  @Override
  public void close() {
    exchange.release(this);
  }
}
