package io.grapevine.coordination.loop;

import java.time.Instant;
import java.util.Optional;

/** A part of a peer with a timer. The loop thread calls it. */
public interface DeadlineListener {
  /** The time of the next call; empty if none is needed. */
  Optional<Instant> nextDeadline();

  /** The time has come. Called at most once per pass of the loop. */
  void deadlineReached(Instant now);
}
