package io.grapevine.libp2p.host;

import java.time.Instant;
import java.time.InstantSource;

/**
 * A clock that never goes back, and whose instants are not the time of the day. All waits and
 * lifetimes use it. The wall clock is only for numbers that must grow across restarts.
 */
public final class UptimeClock implements InstantSource {
  @Override
  public Instant instant() {
    return Instant.EPOCH.plusNanos(System.nanoTime());
  }
}
