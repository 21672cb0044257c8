package io.grapevine.run.worker;

import io.grapevine.run.folder.Folders;
import io.grapevine.run.system.InstalledPrograms;
import java.io.File;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The NVIDIA GPUs of this machine, by their numbers. Each is for one run at a time. */
public final class Gpus {
  private static final Pattern LINE = Pattern.compile("(?m)^(\\d{1,3}), *(\\d{1,3})?");
  private static final int BUSY_PERCENT = 25;

  private final Supplier<String> report;
  private final Set<Integer> taken = new HashSet<>();
  private Map<Integer, Integer> load = Map.of();

  /**
   * @param report gives a line for each GPU: its number, a comma, and its load in percent
   */
  public Gpus(Supplier<String> report) {
    this.report = report;
  }

  /** Those that {@code nvidia-smi} reports. None is known before the first {@link #measure}. */
  public static Gpus ofThisMachine() {
    String[] query = {"--query-gpu=index,utilization.gpu", "--format=csv,noheader,nounits"};
    return new Gpus(() -> InstalledPrograms.ask("nvidia-smi", query).orElse(""));
  }

  /** The devices that a run with a GPU needs. CUDA opens those of all GPUs; WSL has {@code dxg}. */
  static List<Path> devices() {
    return Folders.list(Path.of("/dev")).stream()
        .filter(device -> device.getName().matches("nvidia.*|dxg"))
        .map(File::toPath)
        .toList();
  }

  /** Finds the GPUs and their load. May take seconds. */
  public void measure() {
    Map<Integer, Integer> found = new TreeMap<>();
    for (MatchResult line : LINE.matcher(report.get()).results().toList()) {
      String percent = Objects.requireNonNullElse(line.group(2), "0");
      found.put(Integer.valueOf(line.group(1)), Integer.valueOf(percent));
    }
    synchronized (this) {
      // The load of a run must not count as that of another program once the run is over.
      taken.forEach(number -> found.replace(number, 0));
      load = found;
    }
  }

  synchronized int count() {
    return load.size();
  }

  /** Whether a program that is no run used a GPU at the last measurement. */
  synchronized boolean isUsedByOthers() {
    return load.values().stream().anyMatch(percent -> percent > BUSY_PERCENT);
  }

  /** Takes the least loaded GPUs. Waits for those of a cancelled run that has not ended yet. */
  synchronized List<Integer> take(int count) throws InterruptedException {
    while (free().count() < count) {
      wait();
    }
    List<Integer> numbers = free().limit(count).sorted().toList();
    taken.addAll(numbers);
    return numbers;
  }

  private Stream<Integer> free() {
    return load.entrySet().stream()
        .sorted(Map.Entry.comparingByValue())
        .map(Map.Entry::getKey)
        .filter(number -> !taken.contains(number));
  }

  /** Takes those of a command that began before this process. */
  synchronized void adopt(List<Integer> numbers) {
    taken.addAll(numbers);
  }

  synchronized void release(List<Integer> numbers) {
    numbers.forEach(taken::remove);
    notifyAll();
  }
}
