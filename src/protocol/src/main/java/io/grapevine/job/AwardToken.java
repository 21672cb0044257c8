package io.grapevine.job;

import java.util.random.RandomGenerator;

/**
 * The secret of one award, 128 random bits. Only the worker and the requester's store have it, so a
 * peer that presents it has access to that store. No API, log or gossip may show it.
 */
public record AwardToken(long high, long low) {

  /** Draws a token from a generator that must be cryptographically strong. */
  public static AwardToken draw(RandomGenerator random) {
    return new AwardToken(random.nextLong(), random.nextLong());
  }

  /** Compares in constant time. */
  public boolean matches(AwardToken other) {
    return ((high ^ other.high) | (low ^ other.low)) == 0;
  }

  @Override
  public String toString() {
    return "***";
  }
}
