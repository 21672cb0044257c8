package io.grapevine.run.receive;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.Words;
import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.result.Remark;
import io.grapevine.run.result.RunResult;
import io.grapevine.run.rules.Project;
import io.grapevine.run.store.ProjectCache;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * What the peer remembers of a project's workspaces, from the results of its runs: which machine
 * has which caches. The next run prefers the machine of the last one, and the user is told which
 * caches appear or are missing.
 *
 * <p>It is only a hint, since a machine can evict a workspace at any time. A file that is missing
 * or damaged means that no machine is known to be warm.
 */
public final class KnownWorkspaces {
  private static final int MACHINES_MAX = 16;

  private static final int CACHES_MAX = 50;

  /** A project has one in each of its packages, and none is worth naming. */
  private static final String BYTECODE = "__pycache__";

  private final Project project;
  private final Path file;

  /**
   * The bytes of each cache by its path, for each peer id. The machine of the last run is first.
   */
  private final LinkedHashMap<String, Map<String, Long>> machines = new LinkedHashMap<>();

  public KnownWorkspaces(ProjectCache cache, Project project) throws IOException {
    this(cache.file("workspaces", project.root()), project);
  }

  KnownWorkspaces(Path file, Project project) {
    this.project = project;
    this.file = file;
    try {
      machines.putAll(
          JsonMapper.shared()
              .readValue(
                  Files.readAllBytes(file),
                  new TypeReference<Map<String, Map<String, Long>>>() {}));
    } catch (IOException | JacksonException absent) {
      // No run of this project has ended yet.
    }
  }

  private static Map<String, Long> cachesOf(RunResult result) {
    Map<String, Long> caches = new LinkedHashMap<>();
    for (RunResult.Cache cache : result.caches().stream().limit(CACHES_MAX).toList()) {
      String path = cache.path();
      caches.merge(
          FileNames.name(path).equals(BYTECODE) ? BYTECODE : path, cache.bytes(), Long::sum);
    }
    return caches;
  }

  /** The caches that the worker says a sibling of the run's workspace has. */
  private static Set<String> inSiblings(RunResult result) {
    return result.remarks().byKind().getOrDefault(Remark.CACHE_MISSING, Set.of());
  }

  /** The peer ids of the machines that had a workspace. */
  public Set<String> machines() {
    return machines.keySet();
  }

  /** The machine of the last run. */
  public Optional<PeerId> last() {
    return machines.keySet().stream().findFirst().flatMap(PeerId::ofText);
  }

  private Map<String, Long> cachesAt(String peerId) {
    return machines.getOrDefault(peerId, Map.of());
  }

  private static boolean hasBuilds(Map<String, Long> caches) {
    return caches.keySet().stream().anyMatch(path -> !path.equals(BYTECODE));
  }

  /** A line for the start of a run, if its machine lacks caches that others have; else none. */
  public List<String> missingAt(String peerId, String machine) {
    Set<String> missing = othersThan(cachesAt(peerId));
    return missing.isEmpty()
        ? List.of()
        : List.of(machine + " lacks what earlier runs have left elsewhere: " + Words.some(missing));
  }

  /** The caches of all machines that are not among some, as the user would write them. */
  private Set<String> othersThan(Map<String, Long> present) {
    Set<String> others = new LinkedHashSet<>();
    for (Map<String, Long> caches : machines.values()) {
      for (String path : caches.keySet()) {
        if (!path.equals(BYTECODE) && !present.containsKey(path)) {
          others.add(shown(path));
        }
      }
    }
    return others;
  }

  /**
   * A line for the end of a run, if it had a new workspace and so lacked caches; else none. Ask
   * before {@link #learn}.
   *
   * @param isStartTold whether {@link #missingAt} was shown for the run
   */
  List<String> missedBy(RunResult result, boolean isStartTold) {
    Set<String> missing = othersThan(cachesOf(result));
    boolean isNews = !isStartTold || hasBuilds(cachesAt(result.peerId()));
    return result.cold() && isNews && !missing.isEmpty() && inSiblings(result).isEmpty()
        ? List.of(
            "the workspace on %s is new, and lacks what earlier runs had: %s"
                .formatted(result.machine(), Words.some(missing)))
        : List.of();
  }

  /** A bare dot would be unclear for the cache in which the user stands. */
  private String shown(String path) {
    return path.equals(project.directory()) ? "../" + FileNames.name(path) : project.fromHere(path);
  }

  /**
   * Remembers the workspace of a result.
   *
   * @return such as "; stays on box: node_modules (310 MB)" for caches that are new, or nothing
   */
  String learn(RunResult result) {
    String peerId = result.peerId();
    Map<String, Long> remembered = cachesAt(peerId);
    Map<String, Long> now = cachesOf(result);
    Map<String, Long> all = new LinkedHashMap<>(now);
    inSiblings(result).forEach(path -> all.putIfAbsent(path, 0L));
    machines.putFirst(peerId, all);
    save();
    List<String> appeared = new ArrayList<>();
    for (Map.Entry<String, Long> cache : now.entrySet()) {
      String path = cache.getKey();
      if (result.cold() || !remembered.containsKey(path)) {
        String name = path.equals(BYTECODE) ? path : shown(path);
        appeared.add(name + " (" + Words.size(cache.getValue()) + ")");
      }
    }
    return appeared.isEmpty() ? "" : "; stays on " + result.machine() + ": " + Words.some(appeared);
  }

  /** Forgets a machine's workspace, after it was removed. */
  public void forget(String peerId) {
    if (machines.remove(peerId) != null) {
      save();
    }
  }

  private void save() {
    while (machines.size() > MACHINES_MAX) {
      machines.pollLastEntry();
    }
    // Another run may read the file just now.
    Path draft = file.resolveSibling(file.getFileName() + "." + System.nanoTime());
    try {
      Disk.rename(Files.write(draft, Json.write(machines)), file);
    } catch (IOException unwritable) {
      boolean _ = draft.toFile().delete();
    }
  }
}
