package io.grapevine.worker;

import static io.grapevine.limits.Comparables.max;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds shares that take far longer than their items usually do. Such an item most likely waits for
 * an answer, so it no longer counts as load. Otherwise a few of them would stop their whole batch.
 *
 * <p>The jobs may also have become longer, and compute. So a share stalls only if a later run has
 * ended quickly. If all slots are taken, room is made for one item from time to time, as a probe.
 */
final class StalledShares {
  private static final int USUAL_TIMES = 50;
  private static final Duration TIME_MIN = Duration.ofSeconds(1);

  /** Most stalled shares, since they may compute after all. */
  private static final int STALLED_MAX = 32;

  /** Time before each probe. On a slow machine that computes, a probe delays all other items. */
  private static final Duration PROBE_PAUSE = Duration.ofSeconds(15);

  private final Capacity capacity;
  private Instant nextProbeAt = Instant.MIN;

  /** Start of the latest run that succeeded quickly. */
  private Instant quickRunAt = Instant.MIN;

  StalledShares(Capacity capacity) {
    this.capacity = capacity;
  }

  /** Any run has succeeded. */
  void succeeded(Instant startedAt, int items, Instant now) {
    if (now.isBefore(startedAt.plus(TIME_MIN.multipliedBy(items).dividedBy(2)))) {
      quickRunAt = max(quickRunAt, startedAt);
    }
  }

  /**
   * Makes room beside the shares of one item that have stalled. Larger ones end by themselves.
   *
   * @param usual run time of an item; absent if it is not known
   */
  void check(
      Collection<LiveAttempt> live, Function<Reservation, @Nullable Duration> usual, Instant now) {
    for (LiveAttempt share : live) {
      Duration each = share.items == 1 && !share.isStalled ? usual.apply(share.bid) : null;
      if (each != null
          && now.isAfter(share.startedAt.plus(max(TIME_MIN, each.multipliedBy(USUAL_TIMES))))
          && (quickRunAt.isAfter(share.startedAt)
              || !now.isBefore(max(nextProbeAt, share.startedAt.plus(PROBE_PAUSE))))
          && live.stream().filter(other -> other.isStalled).count() < STALLED_MAX) {
        share.isStalled = true;
        capacity.stalled(share.type(), 1);
        nextProbeAt = now.plus(PROBE_PAUSE);
      }
    }
  }
}
