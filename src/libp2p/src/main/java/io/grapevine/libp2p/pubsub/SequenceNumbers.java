package io.grapevine.libp2p.pubsub;

import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;

/**
 * Generates sequence numbers for published messages: the wall-clock time in nanoseconds, or the
 * previous number plus one if that is larger. They must increase across restarts, because some
 * peers drop messages with lower numbers. Not thread-safe.
 */
final class SequenceNumbers {

  private final InstantSource wallClock;
  private long last;

  SequenceNumbers(InstantSource wallClock) {
    this.wallClock = wallClock;
  }

  long next() {

    last = Math.max(last + 1, Instant.EPOCH.until(wallClock.instant(), ChronoUnit.NANOS));
    return last;
  }
}
