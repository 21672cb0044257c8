package io.grapevine.cli.map;

import io.grapevine.cli.common.JobJson;
import io.grapevine.cli.common.Terminal;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** The progress bar and final summary of the {@code map} command. Thread-safe. */
final class MapProgress implements AutoCloseable {
  private static final String ERASE_LINE = "\r\033[K";
  private static final int WIDTH = 20;

  /** Fixed overhead per job, expressed in bytes, for estimating the remaining time. */
  private static final long BYTES_PER_JOB = 100_000;

  private final Terminal terminal;
  private final int total;
  private final long startedAt = System.nanoTime();
  private final SortedMap<String, String> failures = new TreeMap<>();
  private final SortedMap<String, Integer> codeVersions = new TreeMap<>();
  private final Set<String> noted = new HashSet<>();
  private final Thread onInterrupt = new Thread(this::report);
  private int saved;
  private int skipped;
  private long workDone;
  private long workLeft;
  private boolean isReported;

  MapProgress(Terminal terminal, List<MapInput> inputs) {
    this.terminal = terminal;
    this.total = inputs.size();
    this.workLeft = inputs.stream().mapToLong(MapProgress::workOf).sum();
    Runtime.getRuntime().addShutdownHook(onInterrupt);
    draw();
  }

  private static long workOf(MapInput input) {
    return input.size() + BYTES_PER_JOB;
  }

  synchronized void saved(MapInput input, JsonNode job) {
    saved++;
    workDone += workOf(input);
    JobJson.differingVersions(job).forEach(it -> note(input.name() + ": " + it));
    JsonNode attempt = job.path("attempts").path(job.path("attempts").size() - 1);
    attempt
        .path("codeVersion")
        .stringValueOpt()
        .ifPresent(it -> codeVersions.merge(it, 1, Integer::sum));
    ended(input);
  }

  synchronized void skipped(MapInput input) {
    skipped++;
    ended(input);
  }

  synchronized void failed(MapInput input, String error) {
    failures.put(input.name(), error);
    ended(input);
  }

  private void ended(MapInput input) {
    workLeft -= workOf(input);
    draw();
  }

  synchronized boolean hasFailures() {
    return !failures.isEmpty();
  }

  /**
   * Prints a line above the bar, unless the same line has already been printed (ignoring digits).
   */
  synchronized void noteOnce(String line) {
    if (noted.add(line.replaceAll("\\d", ""))) {
      note(line);
    }
  }

  private void note(String line) {
    if (terminal.showsProgress()) {
      terminal.err().print(ERASE_LINE);
    }
    terminal.note(line);
    draw();
  }

  private void draw() {
    if (terminal.showsProgress() && !isReported) {
      int filled = WIDTH * (saved + skipped + failures.size()) / total;
      terminal
          .err()
          .print(
              ERASE_LINE
                  + "[%s%s] %s of %s done, %s failed%s"
                      .formatted(
                          "#".repeat(filled),
                          " ".repeat(WIDTH - filled),
                          saved + skipped,
                          total,
                          failures.size(),
                          timeLeft()));
    }
  }

  private String timeLeft() {
    if (workDone == 0) {
      return "";
    }
    var left =
        Duration.ofNanos((long) ((System.nanoTime() - startedAt) * ((double) workLeft / workDone)));
    return String.format(
        Locale.ROOT,
        ", %d:%02d:%02d left",
        left.toHours(),
        left.toMinutesPart(),
        left.toSecondsPart());
  }

  private synchronized void report() {
    isReported = true;
    failures.forEach((name, error) -> note(name + ": " + error));
    if (codeVersions.size() > 1) {
      note(
          codeVersions.entrySet().stream()
              .map(it -> it.getValue() + " with " + it.getKey())
              .collect(
                  Collectors.joining(", ", "The jobs ran with different code versions: ", ".")));
    }
    note("Files: %s saved, %s already done, %s failed.".formatted(saved, skipped, failures.size()));
    if (saved + skipped + failures.size() < total) {
      note(
          "The jobs that were submitted keep running. Run the same command again to collect their"
              + " results and continue.");
    } else if (hasFailures()) {
      note("Run the same command again to retry only the failed files.");
    }
  }

  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(onInterrupt);
    report();
  }
}
