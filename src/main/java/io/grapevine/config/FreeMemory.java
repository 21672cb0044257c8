package io.grapevine.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.OperatingSystemMXBean;
import io.grapevine.job.Attributes;
import io.grapevine.run.worker.Gpus;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Scanner;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The free memory of this machine and of its GPUs. It is measured in the background, on demand. */
final class FreeMemory implements Supplier<Attributes> {
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private final BooleanSupplier withGpus;
  private volatile Attributes latest = Attributes.NONE;

  /** The model servers are found first. */
  private long due = System.nanoTime() + Duration.ofSeconds(2).toNanos();

  /** A question wakes a GPU, so {@code withGpus} says whether the answer is of use. */
  FreeMemory(BooleanSupplier withGpus) {
    this.withGpus = withGpus;
  }

  @Override
  public synchronized Attributes get() {
    if (System.nanoTime() - due >= 0) {
      due = System.nanoTime() + INTERVAL.toNanos();
      Thread.startVirtualThread(this::measure);
    }
    return latest;
  }

  private void measure() {
    Map<String, String> free =
        new HashMap<>(Map.of("free-memory-mb", Long.toString(bytes() >> 20)));
    if (withGpus.getAsBoolean()) {
      Gpus.freeMemoryMb().ifPresent(mb -> free.put("free-gpu-memory-mb", mb.toString()));
    }
    latest = Attributes.of(free);
  }

  /** On Linux the JVM takes the cache of files for used. */
  private static long bytes() {
    try (Scanner info = new Scanner(Path.of("/proc/meminfo"), UTF_8).skip("(?s).*?MemAvailable:")) {
      return info.nextLong() << 10;
    } catch (IOException | NoSuchElementException otherSystem) {
      return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getFreeMemorySize();
    }
  }
}
