package io.grapevine.run.workspace;

import io.grapevine.files.FileNames;
import io.grapevine.run.result.RunResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * The sizes of the caches of one workspace, which a result names and by which the warmest sibling
 * is found. They are kept in a file beside the workspace.
 *
 * <p>A size takes a walk, and a walk of {@code node_modules} can take longer than the command. So a
 * cache is measured when it appears, and again only when commands have since run twenty times as
 * long as that walk took. Measuring thus adds at most 5 %, and a size can be somewhat out of date.
 */
public final class CacheSizes {
  private static final int RUN_TIME_PER_WALK = 20;

  /** Most caches in a result, which must stay small; the largest are named. */
  private static final int NAMED_MAX = 50;

  /**
   * @param dueInNanos how much longer commands may run before the next walk
   */
  record Measured(String path, long bytes, long dueInNanos) {}

  private final Path file;
  private volatile List<Measured> caches = List.of();

  /** Reads the file. If it is missing or damaged, the caches are measured again. */
  CacheSizes(Path file) {
    this.file = file;
    try {
      caches = List.of(JsonMapper.shared().readValue(Files.readAllBytes(file), Measured[].class));
    } catch (IOException | JacksonException unknown) {
      caches = List.of();
    }
  }

  /** The paths of the largest caches. Any thread may ask. */
  Stream<String> paths() {
    return caches.stream().limit(NAMED_MAX).map(Measured::path);
  }

  /** The bytes of all caches. Any thread may ask. */
  long total() {
    return caches.stream().mapToLong(Measured::bytes).sum();
  }

  /**
   * Notes the caches that a workspace has after a run, and returns the largest, in that order.
   *
   * @param runNanos how long the command has run
   */
  public List<RunResult.Cache> update(Path root, List<String> paths, long runNanos)
      throws IOException {
    Map<String, Measured> before = new HashMap<>();
    caches.forEach(cache -> before.put(cache.path(), cache));
    List<Measured> now = new ArrayList<>();
    boolean isChanged = paths.size() != before.size();
    for (String path : paths) {
      Measured last = before.get(path);
      if (last != null && last.dueInNanos() > runNanos) {
        now.add(new Measured(path, last.bytes(), last.dueInNanos() - runNanos));
      } else {
        long start = System.nanoTime();
        long bytes = DiskUsage.of(root.resolve(FileNames.toPath(path))).bytes();
        now.add(new Measured(path, bytes, (System.nanoTime() - start) * RUN_TIME_PER_WALK));
        isChanged |= last == null || last.bytes() != bytes;
      }
    }
    now.sort(Comparator.comparingLong(Measured::bytes).reversed().thenComparing(Measured::path));
    caches = List.copyOf(now);
    if (isChanged) {
      Files.write(file, JsonMapper.shared().writeValueAsBytes(now));
    }
    return now.stream()
        .limit(NAMED_MAX)
        .map(cache -> new RunResult.Cache(cache.path(), cache.bytes()))
        .toList();
  }
}
