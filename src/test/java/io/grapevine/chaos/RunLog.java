package io.grapevine.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.limits.Comparables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What the workers wrote down about their runs. */
final class RunLog {
  /** By attempt, the workers that started it, once for each start. */
  private final Map<String, List<String>> starts = new LinkedHashMap<>();

  /** By job, when a worker first started it. */
  private final Map<String, Instant> firstStarts = new LinkedHashMap<>();

  private int ends;

  static RunLog of(List<ClusterPeer> workers) throws IOException {
    RunLog audit = new RunLog();
    for (ClusterPeer worker : workers) {
      Path file = worker.directory().resolve(LoggedWork.FILE);
      for (String line : Files.readAllLines(file, UTF_8)) {
        audit.read(worker, line);
      }
    }
    return audit;
  }

  /** Attempts that ran more than once, and where. */
  Map<String, List<String>> repeated() {
    Map<String, List<String>> repeated = new LinkedHashMap<>(starts);
    repeated.values().removeIf(workers -> workers.size() == 1);
    return repeated;
  }

  /** Runs that were begun. */
  int runs() {
    return starts.values().stream().mapToInt(List::size).sum();
  }

  /** Runs that came to their end. */
  int ends() {
    return ends;
  }

  /** Jobs that were begun anywhere. */
  long jobs() {
    return starts.keySet().stream().map(RunLog::job).distinct().count();
  }

  /** Whether an attempt of this job was begun anywhere. */
  boolean knows(String job) {
    return starts.keySet().stream().anyMatch(attempt -> job(attempt).equals(job));
  }

  /** When a worker first started this job; empty if none did. */
  Optional<Instant> firstStart(String job) {
    return Optional.ofNullable(firstStarts.get(job));
  }

  private void read(ClusterPeer worker, String line) {
    if (line.startsWith("start ")) {
      String[] words = line.split(" ", -1);
      starts.computeIfAbsent(words[1], _ -> new ArrayList<>()).add(worker.name());
      firstStarts.merge(job(words[1]), Instant.parse(words[2]), Comparables::min);
    } else {
      ends++;
    }
  }

  private static String job(String attempt) {
    return attempt.substring(0, attempt.indexOf('#'));
  }
}
