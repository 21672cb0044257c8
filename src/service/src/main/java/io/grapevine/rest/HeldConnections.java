package io.grapevine.rest;

import io.grapevine.coordination.CoordinationService.Watch;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The budget of connections that waits and streams may hold open, so that they cannot lock other
 * requests out.
 *
 * <p>As in {@link ClientMemory}, a client may hold no more than remains free. So one client gets
 * half of the budget, and the next one half of the rest. Thread-safe.
 */
public final class HeldConnections {
  private final Map<String, Integer> held = new HashMap<>();
  private int free;

  public HeldConnections(int budget) {
    this.free = budget;
  }

  /** Counts a connection until the result is closed. Empty if the client has used up its share. */
  public synchronized Optional<Watch> tryHold(ApiClient client) {
    String subscriber = client.subscriber();
    if (held.getOrDefault(subscriber, 0) >= free) {
      return Optional.empty();
    }
    held.merge(subscriber, 1, Integer::sum);
    free--;
    return Optional.of(() -> release(subscriber));
  }

  private synchronized void release(String subscriber) {
    held.computeIfPresent(subscriber, (_, count) -> count == 1 ? null : count - 1);
    free++;
  }
}
