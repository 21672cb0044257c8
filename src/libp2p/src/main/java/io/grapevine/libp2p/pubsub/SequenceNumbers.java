package io.grapevine.libp2p.pubsub;

import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;

/**
 * Sequence numbers of own messages: the wall clock's nanoseconds, or one more than the last number
 * if that is larger. They grow across restarts, since some peers drop smaller numbers. Not
 * thread-safe.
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
