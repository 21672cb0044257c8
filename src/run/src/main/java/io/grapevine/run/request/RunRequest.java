package io.grapevine.run.request;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.Option;
import io.grapevine.files.FileNames;
import io.grapevine.files.ImpossibleNameException;
import io.grapevine.files.Tree;
import io.grapevine.job.BatchItem;
import io.grapevine.job.data.Bytes;
import io.grapevine.os.Platform;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.rules.Project;
import io.grapevine.run.supervisor.CommandScript;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Turns the options of {@code run} into payloads, and refuses what cannot work elsewhere. */
public final class RunRequest {
  /** The command of the run that {@code grapevine shell} starts. */
  public static final List<String> SHELL =
      List.of("sh", "-c", "exec \"$(command -v bash || echo /bin/sh)\"");

  private static final Set<String> SYSTEMS = Set.of("linux", "macos");

  private final Arguments arguments;
  private final Items items;
  private final Placeholders placeholders;
  private final Project project;

  /** The members that all items share, but those for files and variables. */
  private final Map<String, Object> needs = new LinkedHashMap<>();

  public RunRequest(Arguments arguments, Items items, Project project) throws IOException {
    this.arguments = arguments;
    this.items = items;
    this.placeholders = new Placeholders(items);
    this.project = project;
    if (arguments.operands().isEmpty()) {
      throw new UsageException("Name a command, as in: grapevine run -- python3 train.py");
    }
    var _ = duration(arguments.value(RunOption.TIMEOUT).orElse("1s"), false);
    if (arguments.has(RunOption.TTY) && arguments.has(RunOption.NO_TTY)) {
      throw new UsageException("-t asks for a terminal, and -T for none. Leave one out.");
    } else if (arguments.has(RunOption.TTY) && arguments.has(RunOption.EACH)) {
      throw new UsageException("The items of a sweep have no terminal. Leave -t out.");
    }
    if (arguments.has(RunOption.SPLIT) && !arguments.has(RunOption.EACH)) {
      throw new UsageException("--split divides the files among items. Name those with --each.");
    }
    putNumber("cpus", RunOption.CPUS, 1);
    if (items.isSweep()) {
      // With --on all, an item shares its machine with no other one.
      needs.put("items", isOnAll(arguments) ? 1 : items.count());
    }
    putNumber("gpus", RunOption.GPU, 0);
    putNumber("retries", RunOption.RETRIES, 0);
    if (arguments.has(RunOption.MEMORY)) {
      needs.put("memoryMb", megabytes(arguments.all(RunOption.MEMORY).getLast()));
    }
    arguments.value(RunOption.IMAGE).ifPresent(image -> needs.put("image", image));
    needs.putAll(platform(arguments));
    List<String> texts = new ArrayList<>(arguments.operands());
    texts.addAll(arguments.all(RunOption.ENV));
    if (!arguments.has(RunOption.YES) && !isOnAll(arguments)) {
      placeholders.requireUsedIn(texts);
    }
    putCommonOut();
    keep(0);
    putPorts();

    needs.put("project", project.id());
    needs.put("path", project.root().toString());
    if (!project.directory().isEmpty()) {
      needs.put("directory", project.directory());
    }
    if (arguments.has(RunOption.FRESH)) {
      needs.put("fresh", true);
    }
  }

  public Arguments arguments() {
    return arguments;
  }

  public Items items() {
    return items;
  }

  public Project project() {
    return project;
  }

  /** Whether the command is to run once on each machine. */
  public static boolean isOnAll(Arguments arguments) {
    return arguments.all(RunOption.ON).contains("all");
  }

  /** The names or ids of {@code --on}; none for {@code --on all}. */
  public static List<String> namedMachines(Arguments arguments) {
    return isOnAll(arguments)
        ? List.of()
        : arguments.all(RunOption.ON).stream()
            .flatMap(names -> Stream.of(names.split(",", -1)))
            .toList();
  }

  /**
   * Reads the value of {@code --timeout}, such as 90s or 2h.
   *
   * @param mayBeZero whether a time of no length makes sense
   */
  public static Duration duration(String text, boolean mayBeZero) throws UsageException {
    if (!text.matches(mayBeZero ? "0|[0-9]{1,9}[smhd]" : "[1-9][0-9]{0,8}[smhd]")) {
      throw new UsageException("--timeout needs a time with its unit: 90s, 5m, 2h or 3d");
    }
    return text.equals("0")
        ? Duration.ZERO
        : Duration.parse((text.endsWith("d") ? "P" : "PT") + text);
  }

  /**
   * The members of a payload for {@code --os}, which is {@code any}, a system, or a system with an
   * architecture such as {@code linux/arm64}.
   */
  public static Map<String, String> platform(Arguments arguments) throws UsageException {
    String text = arguments.value(RunOption.OS).orElse("any").toLowerCase(Locale.ROOT);
    String[] parts = text.split("/", 2);
    if (text.equals("any")) {
      return Map.of();
    } else if (!SYSTEMS.contains(parts[0]) || !text.matches("[a-z]+(/[a-z0-9_]{1,63})?")) {
      throw new UsageException("--os takes linux, macos or any, or a form like linux/arm64.");
    }
    return parts.length == 1
        ? Map.of("os", text)
        : Map.of("os", parts[0], "arch", Platform.of(parts[0], parts[1]).arch());
  }

  /** Tells the workers of a sweep which patterns have no placeholder. It also checks them all. */
  private void putCommonOut() throws IOException {
    List<String> patterns = out(0);
    if (items.isSweep() && items.count() > 1 && !isOnAll(arguments)) {
      List<String> written = arguments.all(RunOption.OUT);
      List<String> common = new ArrayList<>();
      for (int i = 0; i < written.size(); i++) {
        if (placeholders.fill(written.get(i), 0).equals(written.get(i))) {
          common.add(patterns.get(i));
        }
      }
      if (!common.isEmpty()) {
        needs.put("commonOut", common);
      }
    }
  }

  private void putPorts() throws IOException {
    for (RunOption option : List.of(RunOption.PORT, RunOption.LIVE)) {
      if (arguments.has(option) && items.isSweep()) {
        throw new UsageException(option.word() + " needs a single run. Drop --each.");
      }
    }
    if (arguments.has(RunOption.PORT)) {
      needs.put(
          "ports",
          ForwardedPort.of(arguments).stream().map(ForwardedPort::remote).distinct().toList());
    }
  }

  /** The paths of {@code --live}, relative to the project's root. */
  public List<String> live() throws IOException {
    List<String> paths = new ArrayList<>();
    for (String text : arguments.all(RunOption.LIVE)) {
      if (text.contains("*")) {
        throw new UsageException("--live takes no pattern. Name the folder of these files.");
      }
      paths.add(project.fromRoot(text).orElseThrow(() -> notInside(RunOption.LIVE, text)));
    }
    return paths;
  }

  private void putNumber(String member, Option option, int least) throws UsageException {
    for (String text : arguments.all(option)) {
      if (!text.matches("[0-9]{1,6}") || Integer.parseInt(text) < least) {
        throw new UsageException(
            "%s needs a whole number, at least %s.".formatted(option.word(), least));
      }
      needs.put(member, Integer.valueOf(text));
    }
  }

  private static long megabytes(String text) throws UsageException {
    Matcher size = Pattern.compile("(?i)([0-9]{1,7}(?:\\.[0-9]{1,3})?)([MGT])(i?B)?").matcher(text);
    if (!size.matches()) {
      throw new UsageException("--memory needs a size with its unit: 500M or 16G");
    }
    int unit = "MGT".indexOf(size.group(2).toUpperCase(Locale.ROOT));
    return (long) Math.ceil(Double.parseDouble(size.group(1)) * (1 << (10 * unit)));
  }

  /** The paths of {@code --keep}, relative to the project's root. */
  private List<String> keep(int item) throws IOException {
    List<String> paths = new ArrayList<>();
    for (String text : arguments.all(RunOption.KEEP)) {
      paths.add(
          project
              .fromRoot(placeholders.fill(text, item))
              .filter(path -> !path.isEmpty())
              .orElseThrow(() -> notInside(RunOption.KEEP, text)));
    }
    return paths;
  }

  /**
   * The patterns of {@code --out} for an item, relative to the project's root. One for each cache
   * that {@code --live} names follows them, since that would otherwise never come.
   */
  public List<String> out(int item) throws IOException {
    List<String> patterns = new ArrayList<>();
    for (String text : arguments.all(RunOption.OUT)) {
      patterns.add(
          project
              .patternFromRoot(placeholders.fill(text, item, (value, _) -> Project.escape(value)))
              .orElseThrow(() -> notInside(RunOption.OUT, text)));
    }
    for (String path : live()) {
      FileRules rules = FileRules.atRequester(project.root(), Tree.EMPTY, List.of(), List.of());
      if (!path.isEmpty() && (rules.isCache(path, true) || rules.isCache(path, false))) {
        patterns.add("/" + Project.escape(path));
      }
    }
    return patterns;
  }

  /** The command of an item. */
  public List<String> command(int item) throws IOException {
    return placeholders.command(arguments.operands(), item);
  }

  private UsageException notInside(Option option, String text) {
    return new UsageException(
        "%s %s is not inside the project %s. Name a path below it."
            .formatted(option.word(), text, project.root()));
  }

  /** Refuses a command that cannot be started for some item, before any file is sent. */
  public void requireValidCommands(Map<String, String> variables) throws IOException {
    long total = 0;
    int common = items.isSweep() ? Json.write(needs).length : 0;
    for (int item = 0; item < items.count(); item++) {
      List<String> command = command(item);
      if (command.isEmpty()) {
        throw new UsageException("An empty item leaves no command. Remove it from the list.");
      }
      MissingProgram.requireNoShellSyntax(command.getFirst());
      Optional<String> objection =
          CommandScript.objection(
              command, variablesOf(item, variables), arguments.has(RunOption.IMAGE));
      if (objection.isPresent()) {
        throw new UsageException(objection.get());
      }
      int bytes = items.isSweep() ? Json.write(ownMembers(item, variables)).length : 0;
      total += bytes;
      if (common + bytes > BatchItem.SIZE_MAX || total > Bytes.ARRAY_MAX) {
        throw new UsageException(
            "The arguments are too long for a sweep, which repeats them for each item. Let a shell"
                + " expand the pattern there, as in: sh -c 'wc data/*.csv'");
      }
    }
  }

  /**
   * Refuses arguments that name the user's files by a path that the other machine lacks. Paths of
   * the system, and of disks that machines may share, pass.
   */
  public void requireReachablePaths(Path home) throws IOException {
    for (int item = 0; item < items.count(); item++) {
      for (String operand : arguments.operands()) {
        String word = placeholders.fill(operand, item);
        requireReachable(word, home);
        if (word.indexOf('=') > 0 && word.indexOf(' ') < 0) {
          requireReachable(word.substring(word.indexOf('=') + 1), home);
        }
      }
    }
  }

  private void requireReachable(String word, Path home) throws IOException {
    boolean climbs = (word + "/").startsWith("../");
    if (!climbs && !word.startsWith("/")) {
      return;
    }
    Optional<String> inside = project.pathNamedBy(word);
    if (inside.isPresent()) {
      if (!climbs && project.root().getParent() != null) {
        String relative = project.fromHere(inside.get());
        throw new UsageException(
            "The project can have another path on the other machine. Write %s for %s"
                .formatted(relative.startsWith("../") ? relative : "./" + relative, word));
      }
      return;
    }
    Path path;
    try {
      path = project.resolve(word);
    } catch (ImpossibleNameException pattern) {
      return;
    }
    if (climbs || (path.startsWith(home) && home.getParent() != null)) {
      throw new UsageException(
          ("%s is outside the project, so it is not sent. Add --with %<s, and write %s in the"
                  + " command. If the other machine has that path, add --yes.")
              .formatted(word, path.getFileName()));
    }
  }

  /** The time zone and the language of this terminal, and what {@code --env} names. */
  public Map<String, String> variables(Terminal terminal) throws UsageException {
    Map<String, String> variables = new TreeMap<>();
    for (Map.Entry<String, String> variable : terminal.environment().entrySet()) {
      String name = variable.getKey();
      if (name.equals("LANG") || name.equals("LANGUAGE") || name.startsWith("LC_")) {
        // The Terminal of macOS sets LC_CTYPE=UTF-8, which is no locale on Linux.
        variables.put(name, variable.getValue().equals("UTF-8") ? "C.UTF-8" : variable.getValue());
      }
    }
    variables.put("TZ", terminal.environment().getOrDefault("TZ", posixZone(systemZone())));
    for (String option : arguments.all(RunOption.ENV)) {
      String[] parts = option.split("=", 2);
      String value = parts.length > 1 ? parts[1] : terminal.environment().get(option);
      if (value == null) {
        throw new UsageException(
            "%s is not set here. Export it, or write --env %<s=VALUE".formatted(option));
      }
      variables.put(parts[0], value);
    }
    return variables;
  }

  /**
   * The paths from the root that belong to an item, so that it may delete them: its values, and the
   * arguments that are made from them, such as {@code logs/{}.txt}.
   */
  public Set<String> ownPaths(int item) throws IOException {
    List<String> words = new ArrayList<>(items.item(item).values());
    for (String operand : arguments.operands()) {
      String word = placeholders.fill(operand, item);
      if (!word.equals(operand)) {
        words.add(word);
      }
    }
    Set<String> paths = new HashSet<>();
    for (String word : words) {
      // An empty value or "." names the directory of the command, which all items share.
      project
          .pathNamedBy(word)
          .filter(path -> !path.isEmpty() && !(project.directory() + "/").startsWith(path + "/"))
          .ifPresent(paths::add);
    }
    return paths;
  }

  /** The time zone of this machine. Java's default would follow a TZ in the peer's environment. */
  public static TimeZone systemZone() {
    try {
      String[] parts =
          Files.readSymbolicLink(Path.of("/etc/localtime")).toString().split("zoneinfo/", 2);
      return parts.length > 1 ? TimeZone.getTimeZone(parts[1]) : TimeZone.getDefault();
    } catch (IOException noLink) {
      return TimeZone.getDefault();
    }
  }

  /** Java calls a zone without a name GMT+01:00, but in TZ that sign means west of Greenwich. */
  static String posixZone(TimeZone zone) {
    String id = zone.getID();
    if (!id.startsWith("GMT")) {
      return id;
    }
    return id.contains("+") ? id.replace('+', '-') : id.replace('-', '+');
  }

  /** The members of the payload that are the same for all items. */
  public Map<String, Object> commonMembers() {
    return new LinkedHashMap<>(needs);
  }

  /** The other members of an item's payload. */
  public Map<String, Object> ownMembers(int item, Map<String, String> variables)
      throws IOException {
    Map<String, Object> payload = new LinkedHashMap<>();
    payload.put("command", command(item));
    payload.put("env", variablesOf(item, variables));
    if (items.isSweep()) {
      Map<String, String> values = items.item(item);
      values.replaceAll((_, value) -> FileNames.printable(value));
      payload.put("item", Map.of("number", item + 1, "values", values));
    }
    List<String> out = out(item);
    if (!out.isEmpty()) {
      payload.put("out", out);
    }
    if (arguments.has(RunOption.KEEP)) {
      payload.put("keep", keep(item));
    }
    return payload;
  }

  private Map<String, String> variablesOf(int item, Map<String, String> variables)
      throws UsageException {
    // A secret from the environment stays as it is, with any braces that it has.
    Map<String, String> filled = new TreeMap<>(variables);
    filled.putAll(placeholders.variables(item));
    for (String option : arguments.all(RunOption.ENV)) {
      String[] parts = option.split("=", 2);
      if (parts.length > 1) {
        filled.put(parts[0], placeholders.fill(parts[1], item));
      }
    }
    return filled;
  }
}
