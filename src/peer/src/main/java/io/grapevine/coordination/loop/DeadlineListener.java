package io.grapevine.coordination.loop;

import java.time.Instant;
import java.util.Optional;

/** A component that needs timer callbacks from the event loop. Called on the loop thread. */
public interface DeadlineListener {
  /** The time of the next call; empty if none is needed. */
  Optional<Instant> nextDeadline();

  /** Handles an expired deadline. It is called at most once per iteration of the loop. */
  void deadlineReached(Instant now);
}
