package io.grapevine.network;

import io.grapevine.coordination.Spool;
import io.grapevine.job.BlobId;
import io.grapevine.job.Bytes;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The arrival of one payload or result. If its stream breaks, the bytes so far stay on the disk for
 * a while, and the next stream brings only the rest. The caller checks the digest of the whole.
 */
final class Transfer {
  private static final Map<List<?>, Kept> BROKEN =
      Collections.synchronizedMap(new LinkedHashMap<>());
  private static final Bytes NOTHING = Bytes.wrap(new byte[0]);
  private static final int KEPT_MAX = 32;
  private static final long KEPT_MINUTES = 10;

  private final List<?> key;
  private volatile Bytes received = NOTHING;

  private record Kept(Bytes bytes, CompletableFuture<Boolean> end) {}

  /** The key names both peers and the content, so that no peer continues another's bytes. */
  Transfer(Object... key) {
    this.key = List.of(key);
  }

  /** The number of bytes that the sender may leave out. */
  long resume() {
    Kept known = BROKEN.get(key);
    if (known != null) {
      received = known.bytes;
    }
    return known == null ? 0 : known.bytes.size();
  }

  /** Reads the bytes from an offset on, as {@link WorkChannel#readContent}, and returns all. */
  Bytes read(WorkChannel channel, long offset, long size, Spool spool, Runnable onArrival)
      throws IOException {
    // A part of the earlier bytes would keep all of them, and more with each break.
    Bytes begun = offset == 0 ? NOTHING : received;
    WireFields.require(
        offset == begun.size() && offset <= size, "a content begins at a wrong place");
    Bytes rest =
        channel.readContent(
            size - offset,
            spool,
            onArrival,
            part -> {
              // Small parts would stay on the heap, in any number.
              received = part.size() < BlobId.BLOCK_SIZE ? begun : begun.followedBy(part);
              keep();
            });
    received = begun.followedBy(rest);
    forget(key);
    return received;
  }

  /** Keeps what has arrived for the next stream. */
  void keep() {
    Kept kept = new Kept(received, new CompletableFuture<>());
    if (kept.bytes.size() >= BlobId.BLOCK_SIZE) {
      synchronized (BROKEN) {
        forget(key);
        BROKEN.put(key, kept);
        if (BROKEN.size() > KEPT_MAX) {
          forget(BROKEN.keySet().iterator().next());
        }
      }
      var _ =
          kept.end
              .completeOnTimeout(true, KEPT_MINUTES, TimeUnit.MINUTES)
              .thenRun(() -> BROKEN.remove(key, kept));
    }
  }

  /** Also ends the timer, which would keep the bytes on the disk. */
  private static void forget(List<?> key) {
    Kept kept = BROKEN.remove(key);
    if (kept != null) {
      kept.end.complete(true);
    }
  }
}
