package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;

/**
 * The time that a worker saves on a job because of what it has from earlier jobs, such as files or
 * a build. The client estimates it. Only the requester learns it; no offer or award carries it.
 *
 * @param time positive, and at most {@link #TIME_MAX}; a longer one is cut
 */
public record HeadStart(PeerId worker, Duration time) {
  /** No estimate is good enough to tell longer times apart. */
  public static final Duration TIME_MAX = Duration.ofDays(1);

  /**
   * @throws IllegalArgumentException if the time is not positive
   */
  public HeadStart {
    if (!time.isPositive()) {
      throw new IllegalArgumentException("a head start must be positive");
    }
    time = time.compareTo(TIME_MAX) > 0 ? TIME_MAX : time;
  }
}
