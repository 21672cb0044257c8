package io.grapevine.libp2p.host;

import java.time.Instant;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/**
 * A clock that starts at the wall clock's time and never goes back. All waits and lifetimes use it.
 * The wall clock is only for numbers that must grow across restarts.
 */
public final class UptimeClock implements InstantSource {

  private final Instant start;
  private final LongSupplier nanoTime;
  private final long startNanos;

  /** A clock that runs from now on. */
  public UptimeClock() {
    this(InstantSource.system(), System::nanoTime);
  }

  UptimeClock(InstantSource wallClock, LongSupplier nanoTime) {
    this.start = wallClock.instant();
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
  }

  @Override
  public Instant instant() {
    return start.plusNanos(nanoTime.getAsLong() - startNanos);
  }
}
