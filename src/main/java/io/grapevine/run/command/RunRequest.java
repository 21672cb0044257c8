package io.grapevine.run.command;

import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.Option;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns the options of {@code run} into payloads, and refuses what cannot work elsewhere. */
final class RunRequest {
  private final Arguments arguments;
  private final Items items;
  private final Path folder;

  /** The members that all items share, but those for files and variables. */
  private final Map<String, Object> needs = new LinkedHashMap<>();

  RunRequest(Arguments arguments, Items items, Path folder) throws UsageException {
    this.arguments = arguments;
    this.items = items;
    this.folder = folder;
    if (arguments.operands().isEmpty()) {
      throw new UsageException("Name a command, as in: grapevine run -- python3 train.py");
    }
    if (!arguments.value(RunOption.TIMEOUT).orElse("1s").matches("[1-9][0-9]{0,8}[smhd]")) {
      throw new UsageException("--timeout needs a time with its unit: 90s, 5m, 2h or 3d");
    }
    putNumber("cpus", RunOption.CPUS, 1);
    putNumber("gpus", RunOption.GPU, 0);
    putNumber("retries", RunOption.RETRIES, 0);
    if (arguments.has(RunOption.MEMORY)) {
      needs.put("memoryMb", megabytes(arguments.all(RunOption.MEMORY).getLast()));
    }
    arguments.value(RunOption.IMAGE).ifPresent(image -> needs.put("image", image));
    String system = arguments.value(RunOption.OS).orElse("").toLowerCase(Locale.ROOT);
    if (system.isEmpty() && !arguments.has(RunOption.IMAGE) && !arguments.has(RunOption.ON)) {
      needs.put("os", System.getProperty("os.name").toLowerCase(Locale.ROOT));
      needs.put("arch", System.getProperty("os.arch"));
    } else if (!system.isEmpty() && !system.equals("any")) {
      needs.put("os", system);
    }
    List<String> texts = new ArrayList<>(arguments.operands());
    texts.addAll(arguments.all(RunOption.ENV));
    items.requireUsedIn(texts);
    inside(RunOption.OUT, 0);
    inside(RunOption.KEEP, 0);
  }

  private void putNumber(String member, Option option, int least) throws UsageException {
    for (String text : arguments.all(option)) {
      if (!text.matches("[0-9]{1,6}") || Integer.parseInt(text) < least) {
        throw new UsageException(
            "%s needs a whole number, at least %d.".formatted(option.word(), least));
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

  /** The paths of an option, relative to the folder. */
  private List<String> inside(Option option, int item) throws UsageException {
    List<String> paths = new ArrayList<>();
    for (String text : arguments.all(option)) {
      Path path = folder.resolve(items.fill(text, item)).normalize();
      if (!path.startsWith(folder) || path.equals(folder)) {
        throw new UsageException(
            "%s %s is not inside this folder. Name a path below it."
                .formatted(option.word(), text));
      }
      paths.add(folder.relativize(path).toString().replace(File.separatorChar, '/'));
    }
    return paths;
  }

  /** The paths that {@code --out} excludes. A worker may send them all the same. */
  Predicate<String> unwanted() throws UsageException {
    List<String> wanted = inside(RunOption.OUT, 0).stream().map(path -> path + "/").toList();
    return path ->
        !wanted.isEmpty()
            && wanted.stream().noneMatch(out -> out.startsWith(path + "/") || path.startsWith(out));
  }

  /**
   * Refuses arguments that name the user's files by a path that the other machine lacks. Paths of
   * the system, and of disks that machines may share, pass.
   */
  void requireReachablePaths(Path home) throws UsageException {
    for (int item = 0; item < items.count(); item++) {
      for (String operand : arguments.operands()) {
        String word = items.fill(operand, item);
        requireReachable(word, home);
        if (word.indexOf('=') > 0 && word.indexOf(' ') < 0) {
          requireReachable(word.substring(word.indexOf('=') + 1), home);
        }
      }
    }
  }

  private void requireReachable(String word, Path home) throws UsageException {
    boolean climbs = (word + "/").startsWith("../");
    if (!climbs && !word.startsWith("/")) {
      return;
    }
    Path path = folder.resolve(word).normalize();
    if (path.startsWith(folder) && folder.getParent() != null) {
      throw new UsageException(
          "The folder has another path on the other machine. Write ./%s for %s"
              .formatted(folder.relativize(path), word));
    }
    if (climbs || (path.startsWith(home) && home.getParent() != null)) {
      throw new UsageException(
          ("%s is outside this folder, so it does not go along. Add --with %<s, and write %s in the"
                  + " command. If the other machine has that path, add --yes.")
              .formatted(word, path.getFileName()));
    }
  }

  /** The time zone and the language of this terminal, and what {@code --env} names. */
  Map<String, String> variables(Terminal terminal) throws UsageException {
    Map<String, String> variables = new TreeMap<>();
    for (Map.Entry<String, String> variable : terminal.environment().entrySet()) {
      String name = variable.getKey();
      if (name.equals("LANG") || name.equals("LANGUAGE") || name.startsWith("LC_")) {
        variables.put(name, variable.getValue());
      }
    }
    variables.put("TZ", terminal.variable("TZ").orElse(TimeZone.getDefault().getID()));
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

  /** The payload of an item, without its files. */
  Map<String, Object> payload(int item, Map<String, String> variables) throws UsageException {
    Map<String, Object> payload = new LinkedHashMap<>(needs);
    List<String> command = new ArrayList<>();
    for (String operand : arguments.operands()) {
      command.add(items.fill(operand, item));
    }
    payload.put("command", command);
    // A secret from the environment stays as it is, with any braces that it has.
    Map<String, String> filled = new TreeMap<>(variables);
    for (String option : arguments.all(RunOption.ENV)) {
      String[] parts = option.split("=", 2);
      if (parts.length > 1) {
        filled.put(parts[0], items.fill(parts[1], item));
      }
    }
    payload.put("env", filled);
    if (arguments.has(RunOption.OUT)) {
      payload.put("out", inside(RunOption.OUT, item));
    }
    if (arguments.has(RunOption.KEEP)) {
      payload.put("keep", inside(RunOption.KEEP, item));
    }
    return payload;
  }
}
