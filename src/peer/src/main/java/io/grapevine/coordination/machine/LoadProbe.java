package io.grapevine.coordination.machine;

/** Measures the machine's load. */
@FunctionalInterface
public interface LoadProbe {
  /**
   * Returns the load over roughly the last second. Must be cheap, because it is called for each
   * event.
   */
  Sample sample();

  /**
   * The utilization of the machine, as fractions from 0 to 1.
   *
   * @param cpu the total CPU utilization
   * @param memory the used fraction of the memory that is available to this peer
   */
  record Sample(double cpu, double memory) {
    /** Clamps the values to the range from 0 to 1. */
    public Sample {
      cpu = share(cpu);
      memory = share(memory);
    }

    private static double share(double value) {
      return value > 0 ? Math.min(value, 1) : 0;
    }
  }
}
