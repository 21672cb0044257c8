package io.grapevine.libp2p.host;

import java.time.Instant;
import java.time.InstantSource;

/**
 * A monotonic clock whose instants are unrelated to wall-clock time. It is used for all timeouts
 * and TTLs. The wall clock is used only for numbers that must increase across restarts.
 */
public final class UptimeClock implements InstantSource {
  @Override
  public Instant instant() {
    return Instant.EPOCH.plusNanos(System.nanoTime());
  }
}
