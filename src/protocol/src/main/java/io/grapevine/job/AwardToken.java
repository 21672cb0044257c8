package io.grapevine.job;

import java.util.random.RandomGenerator;

/**
 * The secret token of an award, consisting of 128 random bits. Only the worker and the requester's
 * store have it, so presenting it proves access to that store. It must never appear in an API
 * response, log or gossip message.
 */
public record AwardToken(long high, long low) {

  /** Generates a random token. The generator must be cryptographically strong. */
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
