package io.grapevine.network;

import io.grapevine.coordination.Spool;
import io.grapevine.job.BlobId;
import io.grapevine.job.Bytes;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The arrival of one payload or result. If its stream breaks, the bytes so far stay on the disk for
 * a while, and the next stream brings only the rest. The caller checks the digest of the whole.
 */
final class Transfer {
  private static final Map<List<?>, Bytes> BROKEN = new ConcurrentHashMap<>();
  private static final long KEPT_MINUTES = 10;

  private final List<?> key;
  private volatile Bytes received = Bytes.wrap(new byte[0]);

  /** The key names both peers and the content, so that no peer continues another's bytes. */
  Transfer(Object... key) {
    this.key = List.of(key);
  }

  /** The number of bytes that the sender may leave out. */
  long resume() {
    Bytes known = BROKEN.get(key);
    if (known != null) {
      received = known;
    }
    return known == null ? 0 : known.size();
  }

  /** Reads the bytes from an offset on, as {@link WorkChannel#readContent}, and returns all. */
  Bytes read(WorkChannel channel, long offset, long size, Spool spool, Runnable onArrival)
      throws IOException {
    WireFields.require(offset <= Math.min(size, received.size()), "a content begins too late");
    Bytes begun = received.slice(0, offset);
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
    return received;
  }

  /** Keeps what has arrived for the next stream. */
  void keep() {
    Bytes kept = received;
    if (kept.size() >= BlobId.BLOCK_SIZE) {
      BROKEN.put(key, kept);
      CompletableFuture.delayedExecutor(KEPT_MINUTES, TimeUnit.MINUTES)
          .execute(() -> BROKEN.remove(key, kept));
    }
  }
}
