package io.grapevine.rest.files;

import io.grapevine.coordination.machine.DiskException;
import io.grapevine.coordination.machine.DiskFullException;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileExchange;
import io.grapevine.files.Node;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.springframework.stereotype.Component;

/** Reads trees and their files for clients, and fetches those that are at other peers. */
@Component
public final class Trees {
  private static final int FETCHES_MAX = 64;

  /**
   * The state of a fetch.
   *
   * @param totalBytes grows once the list of files is here
   */
  public record Fetched(boolean complete, long presentBytes, long totalBytes) {}

  private final FileExchange exchange;
  private final BlockStore store;
  private final Map<BlobId, Fetch> fetches = new ConcurrentHashMap<>();
  private SoftReference<Map.Entry<BlobId, Tree>> last = new SoftReference<>(null);

  Trees(FileExchange exchange) {
    this.exchange = exchange;
    this.store = exchange.store();
  }

  /**
   * Reads a tree, and repairs it if necessary. A blob that is not a tree looks like a missing one,
   * so clients cannot probe for files.
   */
  public Optional<Tree> find(BlobId id) {
    return read(id).or(() -> repair(id) ? read(id) : Optional.empty());
  }

  /**
   * Fetches a tree again from the peer that it came from. Returns false if no such peer is known.
   */
  private boolean repair(BlobId tree) {
    boolean hasSource = store.source(tree).isPresent();
    if (hasSource) {
      exchange.repair(tree);
    }
    return hasSource;
  }

  /**
   * Reads a tree and caches the latest one. Reads are serialized, since a tree can need much
   * memory.
   */
  private synchronized Optional<Tree> read(BlobId id) {
    Map.Entry<BlobId, Tree> known = last.get();
    try {
      if (known == null || !known.getKey().equals(id)) {
        known = Map.entry(id, Tree.read(store, id));
        last = new SoftReference<>(known);
      }
      return Optional.of(known.getValue());
    } catch (IOException absent) {
      return Optional.empty();
    }
  }

  /**
   * Whether all blocks of a file are here, after a repair if one is needed. The first block is
   * checked, so that a small file that is damaged gets an error and not a broken response.
   */
  public boolean has(BlobId tree, BlobId file) {
    return has(file) || (repair(tree) && has(file));
  }

  private boolean has(BlobId file) {
    try {
      BlobId first = file.size() == 0 ? null : new Blobs.Extents(store, file).at(0).block();
      return store.isWhole(Node.blob(file)) && (first == null || store.isIntact(first));
    } catch (IOException absent) {
      return false;
    }
  }

  /**
   * The bytes of a file, which are verified and streamed without loading a whole block onto the
   * heap.
   */
  public Bytes bytes(BlobId tree, BlobId file) throws IOException {
    return store.bytes(file, () -> repair(tree));
  }

  /**
   * Begins or joins a fetch, which goes on when the client leaves.
   *
   * @param limit longest wait for its end
   * @throws ProblemException if it fails
   */
  public Fetched fetch(BlobId id, List<PeerId> sources, Duration limit)
      throws InterruptedException {
    Fetch fetch = start(id, sources);
    try {
      fetch.task.get(limit.toMillis(), TimeUnit.MILLISECONDS);
      return new Fetched(true, fetch.state.totalBytes(), fetch.state.totalBytes());
    } catch (TimeoutException goesOn) {
      return fetch.state;
    } catch (ExecutionException failed) {
      throw switch (failed.getCause()) {
        case DiskFullException full ->
            ProblemException.of(ProblemType.DISK_FULL, String.valueOf(full.getMessage()));
        case DiskException broken ->
            ProblemException.temporary(
                ProblemType.STORAGE_UNAVAILABLE, String.valueOf(broken.getMessage()));
        case NoSuchFileException _ -> notFound();
        case IOException broken ->
            ProblemException.temporary(
                ProblemType.PEER_UNREACHABLE,
                "The files did not arrive: %s. Retry when their machine is on."
                    .formatted(broken.getMessage()));
        case null, default -> new IllegalStateException(failed);
      };
    }
  }

  private Fetch start(BlobId id, List<PeerId> sources) {
    if (fetches.size() >= FETCHES_MAX && !fetches.containsKey(id)) {
      throw ProblemException.temporary(
          ProblemType.OVERLOADED, "This peer fetches too many trees. Retry later.");
    }
    Fetch fresh = new Fetch(id, sources);
    Fetch running = fetches.putIfAbsent(id, fresh);
    if (running != null) {
      return running;
    }
    Thread.ofVirtual().name("grapevine-fetch").start(fresh.task);
    return fresh;
  }

  public static ProblemException notFound() {
    return ProblemException.of(
        ProblemType.NOT_FOUND,
        "This peer does not have these files. Fetch their tree from the peer that has it, or upload"
            + " them.");
  }

  private final class Fetch {
    private final FutureTask<Long> task;
    private volatile Fetched state = new Fetched(false, 0, 0);

    Fetch(BlobId id, List<PeerId> sources) {
      task =
          new FutureTask<>(
              () -> {
                try {
                  return exchange.fetch(
                      this,
                      id,
                      sources,
                      (present, total) -> state = new Fetched(false, present, total));
                } finally {
                  // Unpinned blocks are still kept for an hour.
                  exchange.release(this);
                  fetches.remove(id);
                }
              });
    }
  }
}
