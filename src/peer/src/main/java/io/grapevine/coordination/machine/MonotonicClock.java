package io.grapevine.coordination.machine;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/**
 * A clock that never runs backwards. It advances with {@link System#nanoTime} and tracks the wall
 * clock by slewing at most 0.1%, so that a jump of the wall clock neither expires all jobs nor
 * freezes time.
 *
 * <p>Leases and running timeouts use this clock. It stops while the machine sleeps, as {@link
 * System#nanoTime} does on Linux and macOS. Times that are stored or displayed use {@link
 * #wallTime} instead, which adds the {@link #offset} accumulated from sleep and wall-clock jumps.
 */
public final class MonotonicClock implements InstantSource {
  /** Inverse of the maximum slew rate: the clock is corrected by at most 1 ns per 1,000 ns. */
  private static final long SLEW = 1_000;

  /**
   * Maximum drift to correct by slewing. A larger difference is treated as a jump of the wall
   * clock.
   */
  private static final Duration MAX_DRIFT = Duration.ofSeconds(1);

  private final InstantSource wall;
  private final LongSupplier nanoTime;
  private long lastNanos;
  private Instant last;
  private Duration offset = Duration.ZERO;

  /** Starts at the system's time. */
  public MonotonicClock() {
    this(InstantSource.system());
  }

  /** Follows another wall clock, such as that of a database. */
  public MonotonicClock(InstantSource wall) {
    this(wall, System::nanoTime);
  }

  /** Starts at the time of a wall clock, and advances with a counter of nanoseconds. */
  public MonotonicClock(InstantSource wall, LongSupplier nanoTime) {
    this.wall = wall;
    this.nanoTime = nanoTime;
    this.last = wall.instant();
    this.lastNanos = nanoTime.getAsLong();
  }

  /** The underlying wall clock. */
  public InstantSource wall() {
    return wall;
  }

  @Override
  public synchronized Instant instant() {
    long nanos = nanoTime.getAsLong();
    long elapsed = Math.max(0, nanos - lastNanos);
    Instant unslewed = last.plusNanos(elapsed);
    long most = elapsed / SLEW;
    Duration gap = Duration.between(unslewed.plus(offset), wall.instant());
    if (gap.abs().compareTo(MAX_DRIFT) > 0) {
      offset = offset.plus(gap);
      last = unslewed;
    } else {
      last = unslewed.plusNanos(Math.clamp(gap.toNanos(), -most, most));
    }
    lastNanos += elapsed;
    return last;
  }

  /**
   * The duration to add to this clock's time to get wall-clock time. It is zero until the wall
   * clock jumps.
   */
  public synchronized Duration offset() {
    return offset;
  }

  /**
   * The wall-clock time, accurate to one second. It runs backwards only if the wall clock jumps
   * back.
   */
  public synchronized Instant wallTime() {
    return instant().plus(offset);
  }
}
