package io.grapevine.network;

import io.grapevine.files.BlobWriter;
import io.grapevine.files.FileFolder;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Tracks blob downloads in progress. Only one {@link Fetch} at a time downloads a given blob from a
 * given peer. Partial data is retained when a stream breaks, so that the next fetch resumes at that
 * offset. Thread-safe.
 */
final class Downloads {
  /** Maximum number of interrupted downloads to retain. Each one holds a buffer. */
  private static final int MAX_BROKEN = 32;

  private static final Executor AFTER_MAX_DELAY =
      CompletableFuture.delayedExecutor(10, TimeUnit.MINUTES, Thread::startVirtualThread);

  /**
   * Time after which a transfer gives up its permit, so that huge files do not block small ones.
   */
  private static final Duration MAX_PERMIT_TIME = Duration.ofSeconds(30);

  /**
   * Semaphores, striped by peer id, that limit concurrent transfers from one peer to 16. A hundred
   * transfers would overflow the connection's buffers and cause stream resets.
   */
  private final List<Semaphore> transfers =
      Stream.generate(() -> new Semaphore(16, true)).limit(64).toList();

  // These fields are guarded by this.
  private final Map<Wanted, Thread> claimed = new HashMap<>();

  /** Interrupted downloads, oldest first. */
  private final SequencedMap<Wanted, BlobWriter> broken = new LinkedHashMap<>();

  /**
   * Identifies a download. The key includes the sender, so that one peer cannot complete or corrupt
   * a download started from another.
   */
  record Wanted(PeerId sender, Digest digest, long size) {}

  /** Claims the blobs that no other fetch is downloading, blocking until there is at least one. */
  synchronized List<Wanted> claim(Collection<Wanted> wanted) throws InterruptedException {
    while (claimed.keySet().containsAll(wanted)) {
      wait();
    }
    return wanted.stream()
        .filter(it -> claimed.putIfAbsent(it, Thread.currentThread()) == null)
        .toList();
  }

  /** Releases the calling thread's claims on the given blobs. */
  synchronized void release(List<Wanted> keys) {
    keys.forEach(it -> claimed.remove(it, Thread.currentThread()));
    notifyAll();
  }

  /** Acquires a permit for a transfer. Completing the returned future releases the permit. */
  CompletableFuture<Boolean> permit(PeerId sender) throws InterruptedException {
    Semaphore permits = transfers.get(Math.floorMod(sender.hashCode(), transfers.size()));
    permits.acquire();
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    var _ =
        end.completeOnTimeout(true, MAX_PERMIT_TIME.toSeconds(), TimeUnit.SECONDS)
            .thenRun(permits::release);
    return end;
  }

  /** Returns the number of bytes left to download, or 0 if another fetch has claimed the blob. */
  synchronized long remaining(Wanted key) {
    BlobWriter partial = broken.get(key);
    return claimed.containsKey(key) ? 0 : key.size() - (partial == null ? 0 : partial.size());
  }

  /** Returns the writer of a claimed blob's interrupted download, or a new writer in the scope. */
  synchronized BlobWriter resume(Wanted key, FileFolder.Scope scope) {
    return Objects.requireNonNullElseGet(broken.remove(key), scope::writer);
  }

  /** Retains a partially downloaded blob for up to ten minutes, so that it can be resumed. */
  synchronized void keep(Wanted key, BlobWriter partial) {
    long size = partial.size();
    if (size == 0) {
      return;
    }
    broken.put(key, partial);
    if (broken.size() > MAX_BROKEN) {
      broken.pollFirstEntry().getValue().discard();
    }
    AFTER_MAX_DELAY.execute(() -> discardIfUnchanged(key, size));
  }

  private synchronized void discardIfUnchanged(Wanted key, long size) {
    BlobWriter partial = broken.get(key);
    if (partial != null && partial.size() == size) {
      broken.remove(key);
      partial.discard();
    }
  }
}
