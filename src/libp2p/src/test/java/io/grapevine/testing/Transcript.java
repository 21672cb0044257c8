package io.grapevine.testing;

import java.util.HexFormat;

/**
 * A hash of all events of a simulation: when, between whom, and what. Two runs with the same
 * fingerprint took the same course. It does not resist deliberate collisions.
 */
public final class Transcript {
  private static final long FACTOR = 0xFF51AFD7ED558CCDL;

  private long hash;
  private long events;

  /**
   * Adds an event.
   *
   * @param content a hash of its content
   */
  public void add(long nanos, String event, int from, int to, int content) {
    mix(nanos ^ ((long) event.hashCode() << 32));
    mix(((long) from << 32) ^ to);
    mix(content);
    events++;
  }

  public long events() {
    return events;
  }

  /** Sixteen hexadecimal digits. */
  public String fingerprint() {
    return HexFormat.of().toHexDigits(hash);
  }

  private void mix(long value) {
    long mixed = (hash ^ value) * FACTOR;
    hash = mixed ^ (mixed >>> 32);
  }
}
