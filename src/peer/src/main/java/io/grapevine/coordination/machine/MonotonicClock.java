package io.grapevine.coordination.machine;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/**
 * Time that never goes back. It advances with {@link System#nanoTime} and follows the wall clock by
 * running at most a thousandth faster or slower, so that a step of the wall clock neither expires
 * every job at once nor stops time.
 *
 * <p>Leases and running timeouts use this time. It stands still while the machine sleeps, as {@link
 * System#nanoTime} does on Linux and macOS. Whatever is stored or shown uses {@link #wallTime}
 * instead, which adds the {@link #offset} that sleeps and steps of the wall clock have left.
 */
public final class MonotonicClock implements InstantSource {
  /** The slew rate: the clock is corrected by at most one nanosecond in this many. */
  private static final long SLEW = 1_000;

  /** A larger difference from the wall clock is a step, and is not slewed. */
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

  /** The clock that this one follows. */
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
   * What turns an instant of this clock into one of the wall clock. It is zero until that makes a
   * step.
   */
  public synchronized Duration offset() {
    return offset;
  }

  /** The time of the wall clock, to within a second. It goes back only at a step of that clock. */
  public synchronized Instant wallTime() {
    return instant().plus(offset);
  }
}
