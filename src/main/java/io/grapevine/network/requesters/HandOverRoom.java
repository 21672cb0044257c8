package io.grapevine.network.requesters;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;

/**
 * The bytes that members other than replicas may hand over to this peer in a day. A sender may use
 * no more than stays free for the others: alone it gets 256 MiB, the next one 128 MiB, and so on.
 * Safe for use by many threads.
 */
final class HandOverRoom {
  static final long DAILY_BYTES_MAX = 512L << 20;

  private final InstantSource clock;
  private final Map<PeerId, Long> used = new HashMap<>();
  private Instant dayEnd = Instant.MIN;

  HandOverRoom(InstantSource clock) {
    this.clock = clock;
  }

  /** What a sender may still use today; negative if it has sent too much. */
  synchronized long of(PeerId sender) {
    Instant now = clock.instant();
    if (now.isAfter(dayEnd)) {
      dayEnd = now.plus(Duration.ofDays(1));
      used.clear();
    }
    // What a sender has sent beyond its share was refused, and must not count against the others.
    long ofOthers =
        used.entrySet().stream()
            .filter(one -> !one.getKey().equals(sender))
            .mapToLong(one -> Math.min(one.getValue(), DAILY_BYTES_MAX / 2))
            .sum();
    return (DAILY_BYTES_MAX - ofOthers) / 2 - used.getOrDefault(sender, 0L);
  }

  synchronized void use(PeerId sender, long bytes) {
    used.merge(sender, bytes, Long::sum);
  }
}
