package io.grapevine.libp2p.yamux;

import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;

/**
 * Memory that several sessions share, which limits each beyond its own limits. Both functions are
 * called for each frame and write: they must be quick and must not block.
 *
 * @param room whether the session may hold so many bytes, unread and unsent ones together
 * @param pressure whether the session should slow its remote down: give no credit and take no
 *     streams. That may change at any time, so {@link YamuxSession#tick} asks again
 */
public record BufferBudget(LongPredicate room, BooleanSupplier pressure) {

  boolean allows(long bytes) {
    return room.test(bytes);
  }

  boolean pressed() {
    return pressure.getAsBoolean();
  }
}
