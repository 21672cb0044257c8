package io.grapevine.starter.settings;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.job.selection.Attributes;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Finds the NVIDIA GPUs of this machine with {@code nvidia-smi}. */
final class NvidiaGpus {
  /**
   * Timeout for nvidia-smi. A driver initialises its GPUs within seconds, but a broken one may
   * hang.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final int MAX_REPORT_BYTES = 16 << 10;

  /** The location of nvidia-smi on WSL, which is not on a service's {@code PATH}. */
  private static final String WSL_PATH = "/usr/lib/wsl/lib/nvidia-smi";

  private NvidiaGpus() {}

  /** The attributes {@code gpus} and {@code gpu-model}; empty if the machine has no such GPU. */
  static Map<String, String> attributes() {
    return attributes(report());
  }

  /**
   * Parses output with one GPU name per line. Different models are joined into a comma-separated
   * list, so that a job can require one of them with {@code CONTAINS}.
   */
  static Map<String, String> attributes(String report) {
    List<String> names =
        report.lines().map(String::strip).filter(name -> name.matches("[ -~]+")).toList();
    if (names.isEmpty()) {
      return Map.of();
    }
    String models = String.join(",", names.stream().distinct().toList());
    return Map.of(
        "gpus",
        Integer.toString(names.size()),
        "gpu-model",
        models.substring(0, Math.min(models.length(), Attributes.MAX_VALUE_LENGTH)));
  }

  private static String report() {
    String program = new File(WSL_PATH).canExecute() ? WSL_PATH : "nvidia-smi";
    try {
      Process process =
          new ProcessBuilder(program, "--query-gpu=name", "--format=csv,noheader")
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      try (InputStream out = process.getInputStream()) {
        return process.waitFor(TIMEOUT) && process.exitValue() == 0
            ? new String(out.readNBytes(MAX_REPORT_BYTES), US_ASCII)
            : "";
      } finally {
        process.destroyForcibly();
      }
    } catch (IOException notInstalled) {
      return "";
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return "";
    }
  }
}
