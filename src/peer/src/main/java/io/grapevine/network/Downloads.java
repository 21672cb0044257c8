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
 * The blobs that are arriving. Only one {@link Fetch} at a time gets a blob from a peer. What has
 * come outlives a broken stream, so the next fetch continues at that offset. Safe for use by many
 * threads.
 */
final class Downloads {
  /** The most that are kept without a stream. Each has a buffer. */
  private static final int MAX_BROKEN = 32;

  private static final Executor AFTER_MAX_DELAY =
      CompletableFuture.delayedExecutor(10, TimeUnit.MINUTES, Thread::startVirtualThread);

  /** A transfer that takes longer no longer counts, so that gigabytes hold up no small file. */
  private static final Duration MAX_PERMIT_TIME = Duration.ofSeconds(30);

  /**
   * Limits the transfers from one peer to 16 at once. The semaphores are striped by its id. A
   * hundred would fill the buffers of the connection, which then resets streams.
   */
  private final List<Semaphore> transfers =
      Stream.generate(() -> new Semaphore(16, true)).limit(64).toList();

  // These fields are guarded by this.
  private final Map<Wanted, Thread> claimed = new HashMap<>();

  /** The oldest first. */
  private final SequencedMap<Wanted, BlobWriter> broken = new LinkedHashMap<>();

  /** It has the sender, so that no peer can finish or spoil what another has begun. */
  record Wanted(PeerId sender, Digest digest, long size) {}

  /** Claims those of the blobs that no other fetch has. It waits until that is at least one. */
  synchronized List<Wanted> claim(Collection<Wanted> wanted) throws InterruptedException {
    while (claimed.keySet().containsAll(wanted)) {
      wait();
    }
    return wanted.stream()
        .filter(it -> claimed.putIfAbsent(it, Thread.currentThread()) == null)
        .toList();
  }

  /** Ends the claims of the calling thread on these blobs. */
  synchronized void release(List<Wanted> keys) {
    keys.forEach(it -> claimed.remove(it, Thread.currentThread()));
    notifyAll();
  }

  /** Waits until a transfer may begin. Completing the future ends it. */
  CompletableFuture<Boolean> permit(PeerId sender) throws InterruptedException {
    Semaphore permits = transfers.get(Math.floorMod(sender.hashCode(), transfers.size()));
    permits.acquire();
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    var _ =
        end.completeOnTimeout(true, MAX_PERMIT_TIME.toSeconds(), TimeUnit.SECONDS)
            .thenRun(permits::release);
    return end;
  }

  /** The bytes of a blob that are still to come; 0 while another fetch sees to them. */
  synchronized long remaining(Wanted key) {
    BlobWriter begun = broken.get(key);
    return claimed.containsKey(key) ? 0 : key.size() - (begun == null ? 0 : begun.size());
  }

  /** Takes over what has come of a claimed blob, or begins it in this scope. */
  synchronized BlobWriter resume(Wanted key, FileFolder.Scope scope) {
    return Objects.requireNonNullElseGet(broken.remove(key), scope::writer);
  }

  /** Keeps what has come of a claimed blob for some minutes. */
  synchronized void keep(Wanted key, BlobWriter begun) {
    long size = begun.size();
    if (size == 0) {
      return;
    }
    broken.put(key, begun);
    if (broken.size() > MAX_BROKEN) {
      broken.pollFirstEntry().getValue().discard();
    }
    AFTER_MAX_DELAY.execute(() -> discardIfStill(key, size));
  }

  private synchronized void discardIfStill(Wanted key, long size) {
    BlobWriter begun = broken.get(key);
    if (begun != null && begun.size() == size) {
      broken.remove(key);
      begun.discard();
    }
  }
}
