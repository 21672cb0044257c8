package io.grapevine.coordination.machine;

/** Port: measures the load of the machine. */
@FunctionalInterface
public interface LoadProbe {
  /** The load in about the last second. Called for each event, so it has to be cheap. */
  Sample sample();

  /**
   * Shares in use.
   *
   * @param cpu of the processors, 0 to 1
   * @param cpuOfOthers of the processors, by other processes, except those with a low priority, 0
   *     to 1
   * @param memory of the memory available to this peer, 0 to 1
   */
  record Sample(double cpu, double cpuOfOthers, double memory) {
    /** Replaces values outside the range by the nearest one. */
    public Sample {
      cpu = share(cpu);
      cpuOfOthers = share(cpuOfOthers);
      memory = share(memory);
    }

    private static double share(double value) {
      return value > 0 ? Math.min(value, 1) : 0;
    }
  }
}
