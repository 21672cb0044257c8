package io.grapevine.coordination.peer;

import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import java.time.InstantSource;
import java.util.random.RandomGenerator;

/**
 * Creates job ids that sort in the order of their creation, also within one millisecond: the first
 * 12 random bits of the UUID serve as a counter (RFC 9562 section 6.2, method 1).
 */
final class JobIds {
  private static final int COUNTER_LIMIT = 1 << 12;

  /** The counter starts in the lower half of its range, so that it does not overflow right away. */
  private static final int COUNTER_START_LIMIT = COUNTER_LIMIT / 2;

  private final PeerId requester;
  private final InstantSource clock;
  private final RandomGenerator random;
  private long millis = -1;
  private int counter;

  JobIds(PeerId requester, InstantSource clock, RandomGenerator random) {
    this.requester = requester;
    this.clock = clock;
    this.random = random;
  }

  /**
   * Ensures that all later ids sort after the given stored id, even if the clock has been set back.
   */
  synchronized void continueAfter(JobId stored) {
    millis = stored.epochMillis();
    counter = COUNTER_LIMIT - 1;
  }

  synchronized JobId next() {
    long now = clock.millis();
    if (now > millis || counter == COUNTER_LIMIT - 1) {
      millis = Math.max(now, millis + 1);
      counter = random.nextInt(COUNTER_START_LIMIT);
    } else {
      counter++;
    }
    return JobId.of(requester, millis, counter, random.nextLong());
  }
}
