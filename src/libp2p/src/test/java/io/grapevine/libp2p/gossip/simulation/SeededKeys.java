package io.grapevine.libp2p.gossip.simulation;

import java.security.SecureRandom;
import java.util.random.RandomGenerator;

/** Keys that follow from the seed, for simulations only. */
final class SeededKeys extends SecureRandom {

  private static final long serialVersionUID = 1;

  private final transient RandomGenerator random;

  SeededKeys(RandomGenerator random) {
    this.random = random;
  }

  @Override
  public void nextBytes(byte[] bytes) {
    random.nextBytes(bytes);
  }
}
