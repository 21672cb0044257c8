package io.grapevine.run.workspace;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;

/**
 * Chooses the modification times of sent files on a worker, so that {@code make}, ninja and cargo
 * never take a stale build for a current one.
 *
 * <p>A file normally gets the time that it has at the requester. But the caches have times of the
 * worker's clock, and a changed source can be older than they are: it was edited while the last run
 * was under way, an older version was restored, or the requester's clock is behind. Such a file is
 * moved to the present. All sent files that are newer move with it, in their order, because some of
 * them may be outputs that were built from it, and others its sources.
 *
 * <p>For example, {@code main.c} is edited at 9:05, while a run compiles the old version to {@code
 * build/main.o} at 9:10. The next run, at 9:20, gives {@code main.c} the time 9:20.
 *
 * <p>Times in the near future come from a clock that is ahead. They move to the present too, since
 * no build could become newer than they are.
 */
final class SyncTimes {
  /** A time that is further ahead was set on purpose. */
  private static final long SKEW_MAX = TimeUnit.DAYS.toNanos(1);

  private SyncTimes() {}

  /** Whether a sent time moves to the present. All times are in nanoseconds since 1970. */
  static boolean moves(long time, long from, long now) {
    return time >= Math.min(from, now) && time < now + SKEW_MAX;
  }

  /**
   * Returns the time on the worker for each sent time.
   *
   * @param sent the times of all files that are being placed
   * @param from the earliest sent time that has to move; {@link Long#MAX_VALUE} if none
   */
  static LongUnaryOperator assign(long[] sent, long from, long now) {
    long[] moved =
        Arrays.stream(sent).filter(time -> moves(time, from, now)).sorted().distinct().toArray();
    return time -> {
      int rank = Arrays.binarySearch(moved, time);
      return rank < 0 ? time : now - (moved.length - 1 - rank);
    };
  }
}
