package io.grapevine.run.command;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.Words;
import io.grapevine.files.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.libp2p.peer.PeerId;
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
 * What the command remembers of a project's workspaces, from the results of its runs: which machine
 * has which caches, and what they have cost. That gives warm machines their head start in the
 * matching, and tells the user which caches appear or are missing.
 *
 * <p>It is only a hint, since a machine can evict a workspace at any time. A file that is missing
 * or damaged means that no machine is known to be warm.
 */
final class KnownWorkspaces {
  /** As many as a job can name. */
  private static final int MACHINES_MAX = 16;

  private static final int CACHES_MAX = 50;

  /** A project has one in each of its packages, and none is worth a detour. */
  private static final String BYTECODE = "__pycache__";

  /** Files arrive at about this rate over a fast home network, with hashing and writing. */
  private static final double SENT_BYTES_PER_SECOND = 50e6;

  /**
   * Only a part of a run may have gone into its caches: think of a training of hours that installs
   * its packages first. So caches count as built at this rate or faster, beyond half a minute.
   */
  private static final double BUILT_BYTES_PER_SECOND_MIN = 1e6;

  private static final double BUILD_SECONDS_UNDOUBTED = 30;

  /** A smaller saving is not worth giving up the least used machine. */
  private static final double HEAD_START_SECONDS_MIN = 1;

  /**
   * A workspace as the latest result from its machine has described it.
   *
   * @param sentBytes of the project and of {@code --with}
   * @param caches their bytes, by path
   */
  private record Known(long sentBytes, double buildSeconds, Map<String, Long> caches) {
    static final Known NOTHING = new Known(0, 0, Map.of());

    long builtBytes() {
      long bytes = 0;
      for (Map.Entry<String, Long> cache : caches.entrySet()) {
        bytes += cache.getKey().equals(BYTECODE) ? 0 : Math.max(1, cache.getValue());
      }
      return bytes;
    }
  }

  private final Project project;
  private final Path file;

  /** By peer id; the machine of the latest run comes first. */
  private final LinkedHashMap<String, Known> machines = new LinkedHashMap<>();

  KnownWorkspaces(Terminal terminal, Project project) throws IOException {
    this(RunFiles.cached(terminal, "workspaces", project.root()), project);
  }

  KnownWorkspaces(Path file, Project project) {
    this.project = project;
    this.file = file;
    try {
      for (JsonNode one : Json.read(Files.readAllBytes(file))) {
        machines.put(
            one.path("peerId").asString(""),
            new Known(
                one.path("sentBytes").asLong(0),
                one.path("buildSeconds").asDouble(0),
                cachesOf(one)));
      }
    } catch (IOException absent) {
      // No run of this project has ended yet.
    }
  }

  private static Map<String, Long> cachesOf(JsonNode json) {
    Map<String, Long> caches = new LinkedHashMap<>();
    JsonNode list = json.path("caches");
    for (int i = 0; i < Math.min(list.size(), CACHES_MAX); i++) {
      String path = FileNames.printable(list.path(i).path("path").asString(""));
      long bytes = Math.clamp(list.path(i).path("bytes").asLong(0), 0, 1L << 50);
      String name = FileNames.name(path).equals(BYTECODE) ? BYTECODE : path;
      caches.put(name, caches.getOrDefault(name, 0L) + bytes);
    }
    return caches;
  }

  /** The peer ids of the machines that had a workspace. */
  Set<String> machines() {
    return machines.keySet();
  }

  /**
   * The time that each warm machine saves, by its peer id, as a job takes it. That is the time to
   * send the files and to build the caches. All but the latest machine count half, since their
   * files and builds are out of date.
   *
   * @param sentBytes of the run that is about to start
   * @param isFresh whether it discards the caches
   */
  Map<String, String> headStarts(long sentBytes, boolean isFresh) {
    Map<String, String> starts = new LinkedHashMap<>();
    double weight = 1;
    for (Map.Entry<String, Known> machine : machines.entrySet()) {
      Known known = machine.getValue();
      double seconds = Math.min(sentBytes, known.sentBytes()) / SENT_BYTES_PER_SECOND;
      if (!isFresh && known.builtBytes() > 0) {
        seconds += Math.max(HEAD_START_SECONDS_MIN, known.buildSeconds());
      }
      if (seconds >= HEAD_START_SECONDS_MIN && PeerId.ofText(machine.getKey()).isPresent()) {
        starts.put(machine.getKey(), Math.min((long) (seconds * weight * 1e3), 86_400_000) + "ms");
        weight = 0.5;
      }
    }
    return starts;
  }

  /** A line for the start of a run, if its machine lacks caches that others have; else none. */
  List<String> missingAt(String peerId, String machine) {
    Set<String> missing = othersThan(machines.getOrDefault(peerId, Known.NOTHING).caches());
    return missing.isEmpty()
        ? List.of()
        : List.of(machine + " lacks what earlier runs have left elsewhere: " + Words.some(missing));
  }

  /** The caches of all machines that are not among some, as the user would write them. */
  private Set<String> othersThan(Map<String, Long> present) {
    Set<String> others = new LinkedHashSet<>();
    for (Known known : machines.values()) {
      for (String path : known.caches().keySet()) {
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
  List<String> missedBy(JsonNode result, boolean isStartTold) {
    Known expected = machines.getOrDefault(result.path("peerId").asString(""), Known.NOTHING);
    Set<String> missing = othersThan(cachesOf(result));
    boolean isNews = !isStartTold || expected.builtBytes() > 0;
    return result.path("cold").asBoolean(false) && isNews && !missing.isEmpty()
        ? List.of(
            "the workspace on %s is new, and lacks what earlier runs had: %s"
                .formatted(machineOf(result), Words.some(missing)))
        : List.of();
  }

  /** A bare dot would be unclear for the cache in which the user stands. */
  private String shown(String path) {
    return path.equals(project.directory()) ? "../" + FileNames.name(path) : project.fromHere(path);
  }

  private static String machineOf(JsonNode result) {
    return result.path("machine").asString("the other machine");
  }

  /**
   * Remembers the workspace of a result.
   *
   * @return such as "; stays on box: node_modules (310 MB)" for caches that are new, or nothing
   */
  String learn(JsonNode result, long sentBytes, boolean isFresh) {
    String peerId = result.path("peerId").asString("");
    boolean isCold = result.path("cold").asBoolean(false);
    Known remembered = machines.getOrDefault(peerId, Known.NOTHING);
    Known before = isCold ? Known.NOTHING : remembered;
    Known now = new Known(sentBytes, 0, cachesOf(result));
    long growth = now.builtBytes() - before.builtBytes();
    double seconds = before.buildSeconds();
    if (growth > before.builtBytes() / 10) {
      double most = Math.max(BUILD_SECONDS_UNDOUBTED, growth / BUILT_BYTES_PER_SECOND_MIN);
      seconds += Math.clamp(result.path("seconds").asDouble(0), 0, most);
    }
    // A cold run without caches was most likely in a sibling, and the warm workspace is still
    // there.
    boolean isSibling = isCold && !isFresh && now.builtBytes() == 0 && remembered.builtBytes() > 0;
    machines.putFirst(
        peerId,
        isSibling
            ? remembered
            : new Known(sentBytes, now.builtBytes() == 0 ? 0 : seconds, now.caches()));
    save();
    List<String> appeared = new ArrayList<>();
    for (Map.Entry<String, Long> cache : now.caches().entrySet()) {
      String path = cache.getKey();
      if (!before.caches().containsKey(path)) {
        String name = path.equals(BYTECODE) ? path : shown(path);
        appeared.add(name + " (" + Words.size(cache.getValue()) + ")");
      }
    }
    return appeared.isEmpty()
        ? ""
        : "; stays on " + machineOf(result) + ": " + Words.some(appeared);
  }

  /** Forgets a machine's workspace, after it was removed. */
  void forget(String peerId) {
    if (machines.remove(peerId) != null) {
      save();
    }
  }

  private void save() {
    while (machines.size() > MACHINES_MAX) {
      machines.pollLastEntry();
    }
    List<Object> all = new ArrayList<>();
    for (Map.Entry<String, Known> machine : machines.entrySet()) {
      Known known = machine.getValue();
      List<Object> caches = new ArrayList<>();
      for (Map.Entry<String, Long> cache : known.caches().entrySet()) {
        caches.add(Map.of("path", cache.getKey(), "bytes", cache.getValue()));
      }
      all.add(
          Map.of(
              "peerId",
              machine.getKey(),
              "sentBytes",
              known.sentBytes(),
              "buildSeconds",
              (long) Math.ceil(known.buildSeconds()),
              "caches",
              caches));
    }
    // Another command may read the file just now.
    Path draft = file.resolveSibling(file.getFileName() + "." + System.nanoTime());
    try {
      Disk.rename(Files.write(draft, Json.write(all)), file);
    } catch (IOException unwritable) {
      boolean _ = draft.toFile().delete();
    }
  }
}
