package io.grapevine.coordination.machine;

import com.sun.management.OperatingSystemMXBean;
import java.io.BufferedReader;
import java.io.FileReader;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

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
  private Ticks ticks = Ticks.read();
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
    double cpu = system.getCpuLoad();
    Ticks before = ticks;
    ticks = Ticks.read();
    // Job processes are recognized by their nice value. Handler threads may appear in both figures,
    // so take the maximum and not the sum.
    double own = Math.max(system.getProcessCpuLoad(), ticks.lowShareSince(before));
    return new Sample(cpu, cpu - own, 1 - system.getFreeMemorySize() / total);
  }

  /**
   * The total and the niced CPU time from {@code /proc/stat}. Both are 0 on systems other than
   * Linux.
   */
  record Ticks(long all, long low) {
    static Ticks read() {
      try (var file = new BufferedReader(new FileReader("/proc/stat", StandardCharsets.UTF_8))) {
        return of(String.valueOf(file.readLine()));
      } catch (IOException absent) {
        return new Ticks(0, 0);
      }
    }

    /**
     * Parses the {@code cpu} line. The guest columns after the eighth are skipped, because the user
     * and nice columns already include them.
     */
    static Ticks of(String line) {
      if (!line.matches("cpu( +\\d{1,17}){8,}")) {
        return new Ticks(0, 0);
      }
      long[] times = Arrays.stream(line.split(" +"), 1, 9).mapToLong(Long::parseLong).toArray();
      return new Ticks(Arrays.stream(times).sum(), times[1]);
    }

    double lowShareSince(Ticks before) {
      return (double) (low - before.low) / Math.max(1, all - before.all);
    }
  }
}
