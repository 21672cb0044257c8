package io.grapevine.run.command;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.Words;
import io.grapevine.files.FileNames;
import io.grapevine.run.folder.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * Tells the user of the caches that a run has left on its machine. A cache is named once, when it
 * appears there, so a file for each project remembers which machine has which.
 */
final class CacheReport {
  private static final int CACHES_MAX = 50;

  /** A project has one in each of its packages. */
  private static final String BYTECODE = "__pycache__";

  private final String machine;
  private final Map<String, Long> appeared = new LinkedHashMap<>();
  private final Set<String> missing = new LinkedHashSet<>();

  /**
   * Compares a result with the memory, and updates that. A memory that fails only repeats words.
   */
  CacheReport(JsonNode result, Project project, Path memory) {
    machine = result.path("machine").asString("the other machine");
    boolean isCold = result.path("cold").asBoolean(false);
    Map<String, Long> present = new LinkedHashMap<>();
    for (JsonNode cache : result.path("caches").valueStream().limit(CACHES_MAX).toList()) {
      String path = FileNames.printable(cache.path("path").asString(""));
      long bytes = Math.clamp(cache.path("bytes").asLong(0), 0, 1L << 50);
      present.merge(FileNames.name(path).equals(BYTECODE) ? BYTECODE : path, bytes, Long::sum);
    }
    Map<String, List<String>> known = read(memory);
    List<String> before = known.getOrDefault(machine, List.of());
    present.forEach(
        (path, bytes) -> {
          if (isCold || !before.contains(path)) {
            appeared.put(path.equals(BYTECODE) ? path : project.fromHere(path), bytes);
          }
        });
    for (List<String> paths : isCold ? known.values() : List.<List<String>>of()) {
      paths.stream()
          .filter(path -> !path.equals(BYTECODE) && !present.containsKey(path))
          .forEach(path -> missing.add(project.fromHere(path)));
    }
    if (!present.keySet().equals(Set.copyOf(before))) {
      known.put(machine, List.copyOf(present.keySet()));
      write(memory, known);
    }
  }

  private static Map<String, List<String>> read(Path memory) {
    Map<String, List<String>> known = new LinkedHashMap<>();
    try {
      Json.read(Files.readAllBytes(memory))
          .forEachEntry((name, paths) -> known.put(name, Json.strings(paths)));
    } catch (IOException absent) {
      // No run of this project has left a cache yet.
    }
    return known;
  }

  private static void write(Path memory, Map<String, List<String>> known) {
    try {
      Files.write(memory, Json.write(known));
    } catch (IOException unwritable) {
      // The next run names the caches again.
    }
  }

  /** Such as "; stays on box: node_modules (310 MB)", or nothing. */
  String summary() {
    List<String> names = new ArrayList<>();
    appeared.forEach((path, bytes) -> names.add(path + " (" + Words.size(bytes) + ")"));
    return names.isEmpty() ? "" : "; stays on " + machine + ": " + Words.some(names);
  }

  /** A line if the run had a new workspace, which lacks caches that earlier runs had. */
  List<String> warnings() {
    return missing.isEmpty()
        ? List.of()
        : List.of(
            "the workspace on %s is new, and lacks what earlier runs had: %s"
                .formatted(machine, Words.some(missing)));
  }
}
