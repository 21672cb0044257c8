package io.grapevine.llm.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.OperatingSystemMXBean;
import io.grapevine.job.selection.Attributes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Scanner;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The free memory of this machine and of its GPUs. It is measured in the background, on demand. */
public final class FreeMemory implements Supplier<Attributes> {
  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final Duration QUERY_LIMIT = Duration.ofSeconds(20);

  private final BooleanSupplier withGpus;
  private volatile Attributes latest = Attributes.NONE;

  /** The first measurement waits until the model servers have been found. */
  private long due = System.nanoTime() + Duration.ofSeconds(2).toNanos();

  /** Asking a GPU wakes it, so GPUs are asked only while {@code withGpus} is true. */
  public FreeMemory(BooleanSupplier withGpus) {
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
      gpuMegabytes().ifPresent(mb -> free.put("free-gpu-memory-mb", mb.toString()));
    }
    latest = Attributes.of(free);
  }

  /** The sum over all of Nvidia's GPUs; empty if their tool is missing, fails or hangs. */
  private static Optional<Long> gpuMegabytes() {
    try {
      Process query =
          new ProcessBuilder(
                  "nvidia-smi", "--query-gpu=memory.free", "--format=csv,noheader,nounits")
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      try (BufferedReader report = query.inputReader(UTF_8)) {
        // The report has one short line for each GPU, so it fits into the pipe.
        return query.waitFor(QUERY_LIMIT) && query.exitValue() == 0
            ? report
                .lines()
                .filter(line -> line.matches("\\d{1,9}"))
                .map(Long::valueOf)
                .reduce(Long::sum)
            : Optional.empty();
      } finally {
        query.destroyForcibly();
      }
    } catch (IOException | UncheckedIOException missing) {
      return Optional.empty();
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  /** On Linux the JVM counts the page cache as used, so this reads the kernel's estimate. */
  private static long bytes() {
    try (Scanner info = new Scanner(Path.of("/proc/meminfo"), UTF_8).skip("(?s).*?MemAvailable:")) {
      return info.nextLong() << 10;
    } catch (IOException | NoSuchElementException otherSystem) {
      return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getFreeMemorySize();
    }
  }
}
