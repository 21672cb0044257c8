package io.grapevine.simulation;

import java.util.random.RandomGenerator;

/**
 * How bad the network is. Chances are per message, but for partitions and crashes, which are per
 * peer and second.
 *
 * @param delayMillis longest ordinary delay
 * @param drop a message gets lost
 * @param duplicate it arrives twice
 * @param reorder it is overtaken by many others
 * @param breakage the stream breaks under it
 * @param falseReport what arrived is reported as failed
 * @param partition two peers cannot reach each other for a while
 * @param crash a peer dies, and comes back without its memory
 * @param lateTimerMillis how much too late timers go off at most
 * @param commitMillis how long a store takes at most to write what it was given
 * @param storeFreeze a store neither writes nor reads for a while; per store and second
 * @param storeFailure an entry is not kept, or the store cannot say so; per entry
 * @param leaseLoss a shared store takes a living requester for dead; per requester and second
 */
record FaultRates(
    long delayMillis,
    double drop,
    double duplicate,
    double reorder,
    double breakage,
    double falseReport,
    double partition,
    double crash,
    long lateTimerMillis,
    long commitMillis,
    double storeFreeze,
    double storeFailure,
    double leaseLoss) {

  /** Nothing goes wrong any more. */
  static FaultRates calm() {
    return new FaultRates(20, 0, 0, 0, 0, 0, 0, 0, 0, 30, 0, 0, 0);
  }

  /** Nothing is lost, but messages take up to six seconds. */
  static FaultRates overload() {
    return new FaultRates(6_000, 0, 0, 0, 0, 0, 0, 0, 0, 30, 0, 0, 0);
  }

  /** Each kind of fault is absent, rare or frequent, independently of the others. */
  static FaultRates any(RandomGenerator random) {
    return new FaultRates(
        1 + random.nextLong(random.nextInt(4) == 0 ? 500 : 50),
        rate(random, 0.3),
        rate(random, 0.3),
        rate(random, 0.3),
        rate(random, 0.1),
        rate(random, 0.3),
        rate(random, 0.3),
        rate(random, 0.1),
        random.nextLong(10),
        random.nextInt(4) == 0 ? 400 : 30,
        rate(random, 0.2),
        rate(random, 0.05),
        rate(random, 0.1));
  }

  /** Whether the store itself fails, so that jobs may end late. */
  boolean harmStores() {
    return storeFreeze + storeFailure + leaseLoss > 0;
  }

  private static double rate(RandomGenerator random, double frequent) {
    return switch (random.nextInt(3)) {
      case 0 -> 0;
      case 1 -> frequent / 10;
      default -> frequent;
    };
  }
}
