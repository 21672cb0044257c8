package io.grapevine.coordination.machine;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * Measures the load of this machine, or of the container if it has limits. Memory that the
 * operating system uses for caching counts as used. Thread-safe. All peers in a process share one
 * instance, because the system reports the CPU load since the previous call, so two calls in quick
 * succession would yield a meaningless value.
 */
public final class MachineLoad implements LoadProbe {
  private static final long INTERVAL_NANOS = 900_000_000;

  private final OperatingSystemMXBean system =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
  private Sample latest = measure();
  private long measuredAt = System.nanoTime();

  @Override
  public synchronized Sample sample() {
    long now = System.nanoTime();
    if (now - measuredAt >= INTERVAL_NANOS) {
      latest = measure();
      measuredAt = now;
    }
    return latest;
  }

  private Sample measure() {
    double total = Math.max(1, system.getTotalMemorySize());
    return new Sample(system.getCpuLoad(), 1 - system.getFreeMemorySize() / total);
  }
}
