package io.grapevine.os;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The NVIDIA GPUs that this process may use. They are those that {@code nvidia-smi} lists, narrowed
 * by {@code CUDA_VISIBLE_DEVICES}, which that program ignores.
 *
 * @param problem why the list may be incomplete, as a sentence; null if it is complete
 */
public record NvidiaGpus(List<Device> devices, @Nullable String problem) {
  /** The environment variable that tells CUDA which GPUs to use. */
  public static final String VISIBLE = "CUDA_VISIBLE_DEVICES";

  /** Without persistence mode, the driver needs up to three seconds to start each GPU. */
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final int MAX_REPORT_BYTES = 16 << 10;

  /** The location of nvidia-smi on WSL, which is not on a service's {@code PATH}. */
  private static final String WSL_PATH = "/usr/lib/wsl/lib/nvidia-smi";

  private static @Nullable NvidiaGpus found;

  /**
   * One GPU.
   *
   * @param id the word that selects this GPU in {@link #VISIBLE}
   */
  public record Device(String id, String model) {}

  /** Runs {@code nvidia-smi} at the first call. */
  public static synchronized NvidiaGpus ofThisProcess() {
    if (found == null) {
      String program = new File(WSL_PATH).canExecute() ? WSL_PATH : "nvidia-smi";
      found = find(program, System.getenv(VISIBLE), TIMEOUT);
    }
    return found;
  }

  static NvidiaGpus find(String program, @Nullable String visible, Duration timeout) {
    if (!ProgramPath.has(program)) {
      return new NvidiaGpus(List.of(), null);
    }
    try {
      return new NvidiaGpus(usable(report(program, timeout), visible), null);
    } catch (IOException failed) {
      return new NvidiaGpus(
          List.of(), "No GPUs were found, because nvidia-smi failed: " + failed.getMessage());
    }
  }

  /** Returns a line such as {@code GPU-8932f937-…, NVIDIA L4} for each GPU. */
  private static String report(String program, Duration timeout) throws IOException {
    Process process =
        new ProcessBuilder(program, "--query-gpu=uuid,name", "--format=csv,noheader")
            .redirectErrorStream(true)
            .start();
    try (InputStream out = process.getInputStream()) {
      if (!process.waitFor(timeout)) {
        throw new IOException("It did not finish within %s s.".formatted(timeout.toSeconds()));
      }
      String report = new String(out.readNBytes(MAX_REPORT_BYTES), US_ASCII);
      if (process.exitValue() != 0) {
        throw new IOException("%s (exit code %s)".formatted(report.strip(), process.exitValue()));
      }
      return report;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new IOException("It was interrupted.");
    } finally {
      process.destroyForcibly();
    }
  }

  /** As in CUDA, the first word that selects no GPU ends the list. */
  private static List<Device> usable(String report, @Nullable String visible) {
    List<Device> all =
        report
            .lines()
            .filter(it -> it.matches("GPU-[^,]+, [ -~]+"))
            .map(it -> it.split(", ", 2))
            .map(it -> new Device(it[0], it[1]))
            .toList();
    return (visible == null
            ? IntStream.range(0, all.size()).mapToObj(Integer::toString)
            : Arrays.stream(visible.split(",")).map(String::strip).distinct())
        .map(id -> selected(id, all).map(it -> new Device(id, it.model())).orElse(null))
        .takeWhile(Objects::nonNull)
        .toList();
  }

  /** A word is an index, the start of a UUID, or a MIG instance, which is part of a GPU. */
  private static Optional<Device> selected(String id, List<Device> all) {
    return id.matches("[0-9]{1,4}")
        ? all.stream().skip(Integer.parseInt(id)).findFirst()
        : all.stream()
            .filter(
                it -> id.startsWith("MIG-") || (id.startsWith("GPU-") && it.id().startsWith(id)))
            .findFirst();
  }
}
