package io.grapevine.run.worker;

import io.grapevine.job.Kind;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.run.supervisor.CommandScript;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.terminal.WindowSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * A command and what it needs. The schema in {@code payload.json} describes the members.
 *
 * @param directory where the command starts, in the form of a tree's paths; empty for the root
 * @param caches the tree with the paths of the caches that the user's own project has
 * @param cpus empty if it books one processor and may use the idle ones
 * @param items the number of items of its sweep
 * @param memoryMb 0 for the share of its processors
 */
record RunPayload(
    List<String> command,
    Optional<String> project,
    Optional<String> path,
    String directory,
    boolean fresh,
    Optional<BlobId> files,
    List<BlobId> with,
    Optional<BlobId> own,
    Optional<BlobId> caches,
    Map<String, String> env,
    Optional<String> umask,
    List<String> out,
    List<String> commonOut,
    List<String> keep,
    List<Integer> ports,
    boolean socket,
    boolean yields,
    Optional<String> pool,
    OptionalInt cpus,
    OptionalInt items,
    int memoryMb,
    int gpus,
    Optional<String> os,
    Optional<String> arch,
    Optional<String> interpreter,
    boolean stdin,
    Optional<Supervisor.Terminal> terminal,
    boolean mergeErrors,
    Optional<String> image,
    int retries) {
  /** Attribute of a worker that has the program which an offer names. */
  static final String PROGRAM = "program";

  /** Attribute of a worker with a container engine. */
  static final String CONTAINERS = "containers";

  /** All peers see an offer. Any other first word may be a whole line with its arguments. */
  private static final Pattern PROGRAM_NAME = Pattern.compile("[\\w.+-]{1,99}|/[\\w.+/-]{1,200}");

  private static Supervisor.Terminal terminalOf(JsonNode json) {
    return new Supervisor.Terminal(
        text(json, "size").flatMap(WindowSize::parse).orElse(WindowSize.DEFAULT),
        json.path("stderr").asBoolean(true));
  }

  /**
   * Reads a payload that satisfies the schema.
   *
   * @throws IllegalArgumentException if it cannot run; the text quotes nothing of it
   */
  static RunPayload of(JsonNode json) {
    Map<String, String> env = new TreeMap<>();
    json.path("env").forEachEntry((name, value) -> env.put(name, value.asString()));
    List<String> command = texts(json.path("command"));
    Optional<String> objection = CommandScript.objection(command, env, json.has("image"));
    if (objection.isPresent()) {
      throw new IllegalArgumentException(objection.get());
    }
    String directory = treePath(json.path("directory").asString(""));
    if (List.of(directory.split("/")).contains("..")) {
      throw new IllegalArgumentException(
          "The directory of the command must lie inside the project. Name it without \"..\".");
    }
    return new RunPayload(
        command,
        text(json, "project"),
        text(json, "path"),
        directory,
        json.path("fresh").asBoolean(false),
        text(json, "files").map(BlobId::parse),
        texts(json.path("with")).stream().map(BlobId::parse).distinct().toList(),
        text(json, "own").map(BlobId::parse),
        text(json, "localCaches").map(BlobId::parse),
        env,
        text(json, "umask"),
        texts(json.path("out")),
        texts(json.path("commonOut")),
        paths(json.path("keep")),
        json.path("ports").valueStream().map(JsonNode::asInt).toList(),
        json.path("socket").asBoolean(false),
        json.path("yields").asBoolean(false),
        text(json, "pool"),
        json.path("cpus").asIntOpt(),
        json.path("items").asIntOpt(),
        json.path("memoryMb").asInt(0),
        json.path("gpus").asInt(0),
        text(json, "os"),
        text(json, "arch"),
        text(json, "interpreter"),
        json.path("stdin").asBoolean(false),
        json.optional("terminal").map(RunPayload::terminalOf),
        json.path("mergeErrors").asBoolean(false),
        text(json, "image"),
        json.path("retries").asInt(0));
  }

  private static Optional<String> text(JsonNode json, String name) {
    return json.path(name).stringValueOpt();
  }

  private static List<String> texts(JsonNode list) {
    return list.valueStream().map(JsonNode::asString).toList();
  }

  private static List<String> paths(JsonNode list) {
    return texts(list).stream().map(RunPayload::treePath).toList();
  }

  /** Drops empty names and single dots, so that the project's root becomes the empty path. */
  private static String treePath(String path) {
    return Stream.of(path.split("/", -1))
        .filter(name -> !name.matches("\\.?"))
        .collect(Collectors.joining("/"));
  }

  /** Whether the errors of the command become part of its standard output. */
  boolean mergesErrors() {
    return terminal.map(Supervisor.Terminal::hasErrors).orElse(mergeErrors);
  }

  /** What a worker must have. It has the name of the program, but no argument. */
  Requirements requirements() {
    List<Requirement> hard = new ArrayList<>();
    new TreeMap<>(Map.of("cpus", cpus.orElse(1), "memory-mb", memoryMb, "gpus", gpus))
        .forEach(
            (name, amount) -> {
              if (amount > 0) {
                hard.add(new Requirement(name, Comparison.USES, amount.toString()));
              }
            });
    os.ifPresent(names -> hard.add(new Requirement("os", Comparison.ONE_OF, names)));
    arch.ifPresent(name -> hard.add(new Requirement("arch", Comparison.EQUALS, name)));
    if (yields) {
      hard.add(new Requirement(Kind.YIELDS, Comparison.EQUALS, pool.orElse("true")));
    }
    if (image.isPresent()) {
      hard.add(new Requirement(CONTAINERS, Comparison.EQUALS, "true"));
    } else if (!env.containsKey("PATH")) {
      // A worker looks for the program on its own PATH, so it cannot answer for another one.
      Optional.of(interpreter.orElse(command.getFirst()))
          .filter(RunPayload::isProgramName)
          .ifPresent(name -> hard.add(new Requirement(PROGRAM, Comparison.EQUALS, name)));
    }
    return new Requirements(hard, List.of());
  }

  static boolean isProgramName(String word) {
    return PROGRAM_NAME.matcher(word).matches();
  }

  /** Without arguments and variables, which may be secret. */
  @Override
  public String toString() {
    return "a command";
  }
}
