package io.grapevine.libp2p.yamux;

import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;

/**
 * A memory budget that several sessions share, in addition to their own limits. Both functions are
 * called for every frame and write, so they must be fast and must not block.
 *
 * @param capacity tests whether the session may hold the given total of unread and unsent bytes
 * @param pressure whether the session should apply backpressure by withholding credit and refusing
 *     new streams. This may change at any time, so {@link YamuxSession#tick} checks it again
 */
public record BufferBudget(LongPredicate capacity, BooleanSupplier pressure) {

  boolean allows(long bytes) {
    return capacity.test(bytes);
  }

  boolean isUnderPressure() {
    return pressure.getAsBoolean();
  }
}
